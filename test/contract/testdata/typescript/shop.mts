// Compiles only if the declarations are exact: each @ts-expect-error needs its error. It then runs against a router.
import { CallError, Service, callAll, run, type EventHandler, type Handler } from 'wamp-service';
import { TestClient } from 'wamp-service/testing';
import { z } from 'zod';

const Order = z.object({ item: z.string(), quantity: z.number().positive() });

interface Api {
  'com.typed.place': (order: z.infer<typeof Order>) => number;
}

const callee = new Service<Api>();
callee.procedure('com.typed.place', async ([order]) => 100 * order.quantity, { args: z.tuple([Order]) });

interface Api {
  'com.typed.count': (to: number) => AsyncIterable<number>;
  'com.typed.version': () => string;
}

callee.procedure('com.typed.count', function* ([to], { from }) {
  for (let i = from; i <= to; i++) yield i;
}, { kwargs: z.object({ from: z.number().default(1) }) });
callee.procedure('com.typed.version', () => 'one');

const caller = new Service<Api>();
await run([callee, caller], async () => {
  const timeout = 600_000;
  const cents: number = await caller.call('com.typed.place', [{ item: 'lamp', quantity: 2 }] as const, { timeout });
  let sum = 0;
  for await (const number of caller.stream('com.typed.count', [3], { timeout })) sum += number;
  const mismatch = await caller.call('com.typed.place', [{ item: 'lamp', quantity: 0 }], { timeout }).catch((error: unknown) => error);
  console.log(cents, sum, mismatch instanceof CallError && mismatch.message);
});

export async function neverRuns(typed: Service<Api>, untyped: Service) {
  (await typed.call('com.typed.version')).toUpperCase();
  // @ts-expect-error: no such procedure
  await typed.call('com.typed.plaice', [{ item: 'lamp', quantity: 2 }]);
  // @ts-expect-error: an argument is missing
  await typed.call('com.typed.place');
  // @ts-expect-error: an argument has the wrong type
  await typed.call('com.typed.count', ['3']);
  // @ts-expect-error: the result is a number
  (await typed.call('com.typed.place', [{ item: 'lamp', quantity: 2 }])).toUpperCase();
  // @ts-expect-error: the handler has to return a string
  typed.procedure('com.typed.version', () => 1);
  // @ts-expect-error: the schema does not fit the Api
  typed.procedure('com.typed.place', () => 1, { args: z.tuple([z.string()]) });

  // Without an Api, any URI is allowed, and a schema or an annotation types the handler.
  untyped.procedure('com.any', ([order]) => order.item.toUpperCase(), { args: z.tuple([Order]) });
  // @ts-expect-error: quantity is a number
  untyped.procedure('com.any', ([order]) => order.quantity.toUpperCase(), { args: z.tuple([Order]) });
  untyped.procedure('com.any', ([account, amount]: [string, number], { note }: { note: string }) => [account, amount, note]);
  untyped.procedure('com.any', ([anything], kwargs) => anything.field + kwargs.field);
  untyped.procedure<[string]>('com.any', (([name]) => name.length) satisfies Handler<[string]>);
  untyped.job((lease) => lease.sleep());
  (await untyped.call<string>('com.any', [1])).toUpperCase();
  // @ts-expect-error: no such option
  await untyped.call('com.any', [], { idempotant: true });
}

export function onlyMocksLackAttributes(typed: Service<Api>, untyped: Service, handler: Handler, onEvent: EventHandler) {
  handler([], {}, { procedure: 'com.any', term: 1, transactionHash: undefined, signal: AbortSignal.abort(), details: {} });
  onEvent([], {}, { topic: 'com.any', position: undefined, details: {} });
  untyped.procedure('com.any', handler);
  untyped.subscribe('com.any', onEvent);
  typed.procedure('com.typed.version', (args, kwargs, { attributes }) => attributes.tenant ?? '');
  untyped.procedure('com.any', (args, kwargs, { attributes }) => attributes.tenant);
  untyped.subscribe('com.any', (args, kwargs, { attributes }) => attributes.tenant);
}

interface Booking {
  start: Date;
  guests: { name: string; arrival?: Date }[];
  span: [Date, number];
  photo: Uint8Array;
}

type Tree = Date | Tree[];

interface Rooms {
  'com.rooms.book': (booking: Booking, note?: string) => Booking;
  'com.rooms.watch': () => AsyncIterable<Date>;
  'com.rooms.tree': (at: Date) => Tree;
}

export async function datesArriveAsStrings(rooms: Service<Rooms>, booking: Booking, untyped: Service) {
  const booked = await rooms.call('com.rooms.book', [booking]);
  const received: [string, string | undefined, [string, number], Uint8Array] = [booked.start, booked.guests[0].arrival, booked.span, booked.photo];
  // @ts-expect-error: it is a string
  booked.start.getFullYear();
  for await (const at of rooms.stream('com.rooms.watch')) at.toUpperCase();
  const tree = await rooms.call('com.rooms.tree', [new Date()]);
  if (!Array.isArray(tree)) tree.toUpperCase();

  rooms.procedure('com.rooms.book', ([{ start }, note]) => ({ ...booking, start: new Date(start.trim() + note?.trim()) }));
  // @ts-expect-error: without a schema, the handler gets a string
  rooms.procedure('com.rooms.tree', ([at]) => new Date(at.getTime()), { invoke: 'first' });
  rooms.procedure('com.rooms.tree', ([at]) => new Date(at.getTime()), { args: z.tuple([z.coerce.date()]) });

  const request: Parameters<Service['call']> = ['com.any', [1], { idempotent: true }];
  const anything: Awaited<ReturnType<Service['call']>> = await untyped.call(...request);
  const end: () => void = untyped.subscribe('com.any', () => {});
  const client = new TestClient(rooms);
  return [received, anything.field, end, client.published[0].topic];
}

export function logOut(stored: string | null) {
  const page = new Service({ token: () => stored });
  page.use(({ uri, attributes }, next) => (uri.startsWith(`com.${attributes.tenant}.`) ? next() : undefined));
  // @ts-expect-error: a hook is a function
  page.use({ install() {} });
  page.subscribe('com.news', () => {}, { onRefused: (error) => error.error.length });
  // @ts-expect-error: the timeout is a number
  void page.stop({ timeout: 'now' });
  return page.stop({ timeout: 0 });
}

export function fakesOfSubscribeInferTheirParameters(service: Service) {
  const fake: Pick<Service, 'subscribe'> = { subscribe: (topic, handler) => [topic.length, handler.name] };
  const prefixed: Service['subscribe'] = (topic, handler, options) => service.subscribe(`com.${topic}`, handler, options);
  const plain = service.subscribe.bind(service);
  service.subscribe = (topic, handler) => plain(topic, handler);
  return [fake, prefixed];
}

export async function streamsAndTenants(typed: Service<Api>, numbers: AsyncIterable<number>, words: AsyncIterable<string>) {
  typed.procedure('com.typed.count', () => numbers);
  typed.procedure('com.typed.count', async () => numbers);
  // @ts-expect-error: the items are numbers
  typed.procedure('com.typed.count', () => words);
  await typed.call('com.typed.version', [], { routingKey: 'acme', discloseMe: true });
  await typed.publish('com.orders', [], { eligibleAttributes: { tenant: ['acme'] } });
  // @ts-expect-error: the values are strings
  await typed.publish('com.orders', [], { excludeAttributes: { tenant: [42] } });
}

export async function pools(typed: Service<Api>, client: TestClient) {
  const version: string = await typed.call('com.typed.version', [], { instance: 'worker-3' });
  for (const outcome of await callAll<string>(typed, 'com.typed.version')) {
    if (outcome.error) return outcome.error.notExecuted;
    if (outcome.result.length > version.length) return outcome.instance;
  }
  // @ts-expect-error: callAll names no instance
  await callAll(typed, 'com.typed.version', [], { instance: 'worker-3' });
  client.standIn('com.typed.version', () => version, { instance: 'worker-3' });
  return callAll(client, 'com.typed.version');
}

// A program may have a method of this name already.
export class Broadcasting extends Service {
  callAll(uris: string[]) {
    return uris.map((uri) => this.call(uri));
  }
}
