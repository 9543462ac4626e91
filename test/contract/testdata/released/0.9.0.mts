// Uses of the types that 0.9.0 has added.
import { Service, type CallOptions, type PublishOptions } from 'wamp-service';
import { TestClient, type DeliverOptions } from 'wamp-service/testing';

const service = new Service();

const keyed: CallOptions = { routingKey: 7, discloseMe: true };
await service.call('com.cart.read', [], keyed);

const audience: PublishOptions = { eligibleAttributes: { tenant: ['acme'] }, excludeAttributes: { plan: ['free'] } };
await service.publish('com.news', [], audience);

const forTenant: DeliverOptions = { eligibleAttributes: { tenant: ['acme'] } };
await new TestClient(service, { serviceAttributes: { tenant: 'acme' } }).deliver('com.news', [], forTenant);
