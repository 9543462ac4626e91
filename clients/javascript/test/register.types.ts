// Compiles only if register has the typing of Service.procedure: each @ts-expect-error needs its error.
import { z } from 'zod';
import { Service, register, type Handler, type ProcedureOptions, type Registration } from '..';

interface Api {
  'com.greet': (name: string) => string;
  'com.count': (to: number) => AsyncIterable<number>;
  'com.since': (day: Date) => number;
  [uri: `com.device.${string}.read`]: (channel: number) => number;
}

class Gateway extends Service<Api> {
  register(device: string): Registration {
    // @ts-expect-error: the Api has no such URI
    register(this, 'com.unknown', () => 1);
    return register(this, `com.device.${device}.read`, ([channel]) => channel + 1);
  }
}

const typed = new Service<Api>();
register(typed, 'com.greet', ([name], _, { attributes }) => name.toUpperCase() + attributes.tenant);
register(typed, 'com.count', async function* ([to]) {
  yield to;
});
register(typed, 'com.since', ([day]) => day.length);
register(typed, 'com.since', ([day]) => day.getTime(), { args: z.tuple([z.coerce.date()]) });
// @ts-expect-error: the Api has no such URI
register(typed, 'com.unknown', () => 1);
// @ts-expect-error: the result is a string
register(typed, 'com.greet', () => 1);
// @ts-expect-error: the argument is a string
register(typed, 'com.greet', ([name]) => name.toFixed());
// @ts-expect-error: the result is a string, also in a subclass
register(new Gateway(), 'com.greet', () => 1);

const plain = new Service();
class PlainGateway extends Service {
  register(uri: string): Registration {
    return register(this, uri, ([value]) => value);
  }
}
register(new PlainGateway(), 'com.any', ([value]) => value).unregister();
register<[string]>(plain, 'com.any', ([name]) => name.length);
register(plain, 'com.any', ([count], { unit }) => count.toFixed() + unit.trim(), {
  args: z.tuple([z.number()]),
  kwargs: z.object({ unit: z.string() }),
});
// @ts-expect-error: the schema makes the argument a number
register(plain, 'com.any', ([count]) => count.trim(), { args: z.tuple([z.number()]) });
// @ts-expect-error: there is no such option
register(plain, 'com.any', () => 1, { concurency: 1 });
// @ts-expect-error: this is no Service
register({}, 'com.any', () => 1);

class Logged extends Service {
  override procedure(uri: string, handler: Handler, options?: ProcedureOptions): void {
    super.procedure(uri, handler, options);
  }
}
register(new Logged(), 'com.any', ([value]) => value);

typed.onSession((setup) => {
  setup.register('com.greet', ([name]) => name.toUpperCase());
  // @ts-expect-error: the Api has no such URI
  setup.register('com.unknown', () => 1);
});
plain.onSession(({ register: add, subscribe }) => [add('com.any', ([value]) => value), subscribe('com.any', ([value]) => value)]);
