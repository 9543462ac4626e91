// Compiles only if the declarations are exact: each @ts-expect-error needs its error. It then runs against a router.
import { CallError, Service, run, type Handler } from 'wamp-service';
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
