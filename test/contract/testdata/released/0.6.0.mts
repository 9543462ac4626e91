// Uses of the types that 0.6.0 has added.
import { Service, type Handler } from 'wamp-service';

interface Prices {
  'com.price': (item: string) => number;
}
interface Reports {
  'com.rows': () => AsyncIterable<string>;
}

const price = (caller: Service<Prices>): Promise<number> => caller.call('com.price', ['lamp']);
const service = new Service<Prices & Reports>({ token: async () => 'sesame' });
await price(service);
await price(new Service());
export const untyped: Service = service;

const handler: Handler<[string], {}, number> = ([item]) => item.length;
service.procedure('com.price', handler);
service.procedure('com.rows', async function* () {
  yield 'row';
});
for await (const row of service.stream('com.rows')) row.trim();
// @ts-expect-error: the item is a string
await service.call('com.price', [1]);
// @ts-expect-error: the price is a number
service.procedure('com.price', () => 'cheap');
