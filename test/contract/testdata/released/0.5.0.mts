// Uses of the types of 0.5.0.
import { CallError, Service, run, type Event, type EventHandler, type Handler, type Invocation, type ServiceOptions } from 'wamp-service';

const options: ServiceOptions = { realm: 'shop', spread: false };
const service = new Service(options);
const double: Handler<[number]> = ([n], _, { term }) => 2 * n + term;
service.procedure('com.double', double, { invoke: 'first' });
service.procedure<[string]>('com.upper', ([text]) => text.toUpperCase());
service.job((lease) => lease.sleep(10));

export const invocation: Invocation = { procedure: 'com.double', term: 1, transactionHash: undefined, signal: AbortSignal.abort(), details: {} };
export const event: Event = { topic: 'com.news', position: undefined, details: {} };
double([1], {}, invocation);

export const fake: Pick<Service, 'procedure' | 'subscribe' | 'stop'> = { procedure() {}, subscribe() {}, async stop() {} };
export function listen(handler: EventHandler): void {
  return service.subscribe('com.news', handler);
}

export class Prefixed extends Service {
  override procedure(name: string, handler: Handler) {
    super.procedure(`com.shop.${name}`, handler);
  }

  override subscribe(name: string, handler: EventHandler) {
    super.subscribe(`com.shop.${name}`, handler);
  }

  override async stop(reason = 'no reason') {
    console.log(reason);
    await super.stop();
  }
}

addEventListener('pagehide', service.stop.bind(service));
await run([service, new Prefixed()], () => service.call<number>('com.double', [1]).catch((error) => error instanceof CallError));
