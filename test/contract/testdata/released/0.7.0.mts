// Uses of the types that 0.7.0 has added.
import { Service, type Event, type Invocation, type ServiceOptions, type State } from 'wamp-service';
import { TestClient } from 'wamp-service/testing';

const service = new Service<{ 'com.due': () => Date }>();
service.procedure('com.due', (_, __, { attributes }) => new Date(attributes.since ?? 0));
export const due: string = await service.call('com.due');

const plain = new Service();
plain.procedure('com.tenant', (_, __, invocation: Required<Invocation>) => invocation.attributes.tenant);
plain.subscribe('com.news', (_, __, event: Required<Event>) => event.attributes.tenant)();
export const ends: (() => void)[] = [
  plain.subscribe('com.news', (_, __, event) => event.attributes.tenant, { retained: true }),
  plain.onState((state: State, refusal) => [state, refusal?.length]),
  plain.onSession(() => plain.publish('com.online', [], { retain: true })),
];
plain.job(async () => {
  for await (const { args: [id], position } of plain.events<[number]>('com.news')) console.log(id.toFixed(), position.length);
});
export const bearer = async (options: Required<ServiceOptions>): Promise<string> => (await options.token()).trim();

const client = new TestClient(service);
await client.call<string>('com.due', [], { caller: { authid: 'ann' } });
await client.startJobs().finish();

// Subclasses with a method whose name a later Service has too.
export class WithPlugins extends Service {
  use(plugin: { install(service: Service): void }): this {
    plugin.install(this);
    return this;
  }
}
export class WithRoutes extends Service {
  use(uri: string, handler: () => unknown) {
    this.procedure(uri, handler);
  }
}
export const services: Service[] = [new WithPlugins().use({ install() {} }), new WithRoutes()];
