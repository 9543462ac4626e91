// Compiles only if an Api types topics and the test client: each @ts-expect-error needs its error.
import { Service, callAll } from '..';
import { TestClient } from '../testing';

interface Procedures {
  'com.greet': (name: string) => string;
  'com.count': (to: number) => AsyncIterable<number>;
  'com.untyped': any;
}

interface Api extends Procedures {
  'com.booked': [desk: string, at: Date];
  'com.closed': [];
  [topic: `com.desk.${string}.state`]: [free: boolean];
}

export async function topics(service: Service<Api>) {
  await service.publish('com.booked', ['window', new Date()], { retain: true });
  await service.publish('com.closed');
  await service.publish('com.desk.7.state', [true]);
  // @ts-expect-error: the topic is misspelt
  await service.publish('com.boked', ['window', new Date()]);
  // @ts-expect-error: the arguments are missing
  await service.publish('com.booked');
  // @ts-expect-error: this is a procedure
  await service.publish('com.greet', ['ann']);
  // @ts-expect-error: this is a topic
  await service.call('com.booked', ['window', new Date()]);

  service.subscribe('com.booked', ([desk, at]) => desk.trim() + at.trim());
  service.subscribe('com.', ([anything]) => anything.field, { match: 'prefix' });
  // @ts-expect-error: the topic is misspelt
  service.subscribe('com.boked', () => {});
  // @ts-expect-error: the desk is a string
  service.subscribe('com.booked', ([desk]) => desk.toFixed());
  // @ts-expect-error: the topic is misspelt
  service.onSession((setup) => setup.subscribe('com.boked', () => {}));
  for await (const { args: [desk] } of service.events('com.booked')) desk.trim();
  // @ts-expect-error: the topic is misspelt
  service.events('com.boked');
}

export async function apiWithoutTopicsAllowsAny(service: Service<Procedures>, withTopics: Service<Api>) {
  await service.publish('com.any', [1]);
  service.subscribe('com.any', ([anything]) => anything.field);
  service.subscribe<[string]>('com.any', ([name]) => name.trim());
  service.subscribe('com.any', ([name]: [string]) => name.trim());
  await new TestClient(service).deliver('com.any', [1]);
  const fake: Pick<Service, 'publish'> = { publish: async (topic, args) => void [topic.length, args?.length] };
  const wider: [Service, Service<Procedures>] = [withTopics, withTopics];
  return [fake, wider];
}

export class Recording extends Service {
  override async publish(topic: string, args?: readonly any[]) {
    await super.publish(topic, args);
  }
}

class Desks extends Service<Api> {}

export async function testClient(service: Service<Api>, untyped: Service) {
  const client = new TestClient(service);
  (await client.call('com.greet', ['ann'], { term: 2 })).trim();
  for await (const number of client.stream('com.count', [3])) number.toFixed();
  client.standIn('com.greet', ([name]) => name.trim());
  await client.deliver('com.closed');
  await callAll(client, 'com.greet', ['ann']);
  // @ts-expect-error: the procedure is misspelt
  await client.call('com.gret', ['ann']);
  // @ts-expect-error: the argument is a string, also for a subclass
  await new TestClient(new Desks()).call('com.greet', [1]);
  // @ts-expect-error: the result is a string
  client.standIn('com.greet', () => 1);
  // @ts-expect-error: the topic is misspelt
  await client.deliver('com.closd');
  await new TestClient<any>(service).call('com.gret', [1]);
  (await new TestClient(untyped).call<string>('com.any')).trim();
  new TestClient(new Recording()).standIn('com.any', ([anything]) => anything.field);
}

class Greeter extends Service<Procedures> {}

export const subclassesFitAnyService: Service[] = [
  new Greeter(),
  new Desks(),
];
