// Uses of the types that 0.13.0 has added, and of names that later releases have a meaning for.
import { Service, callAll, type CallOptions, type PublishOptions, type ServiceOptions } from 'wamp-service';

const fixed: ServiceOptions = { headers: { 'X-Tenant': 'one' } };
const renewed: ServiceOptions = { headers: async () => ({ Authorization: 'Bearer token' }) };
export const service = new Service({ ...fixed, ...renewed });

const options: CallOptions = { custom: { _request_id: 'r1' } };
export const requestId: string | undefined = options.custom?._request_id;
export const outcomes = callAll(service, 'com.example.flush', [], options);

const publication: PublishOptions = { retain: true };
export const published = service.publish('com.example.news', ['text'], publication);
