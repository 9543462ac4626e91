import { Service } from 'wamp-service';

export interface Api {
  'com.desks.book': (desk: string, hours: number) => { desk: string; cents: number };
  'com.desks.list': () => AsyncIterable<string>;
  'com.desks.booked': [desk: string];
}

const service = new Service<Api>();

service.procedure('com.desks.book', ([desk, hours]) => ({ desk, cents: 300 * hours }));

service.procedure('com.desks.list', async function* () {
  yield 'window';
  yield 'corner';
});

await service.run();
