// Uses of the types that 0.8.0 has added.
import { Service, type CallError, type Hook, type Incoming, type StopOptions } from 'wamp-service';
import { TestClient, type TestClientOptions } from 'wamp-service/testing';

declare const stored: string | null;
const page = new Service({ token: () => stored, freshToken: async () => undefined });

const audit: Hook = async ({ kind, uri, authid }: Incoming, next) => {
  await next();
  console.log(kind, uri.length, authid?.length);
};
page.use(audit);
page.use(({ attributes }, next) => (attributes.tenant ? next() : undefined));

page.subscribe('com.news', () => {}, { onRefused: (error: CallError) => error.error.length });
page.subscribe<[number]>('com.news', ([id], kwargs) => id.toFixed() + kwargs.anything);
page.subscribe<[number], { note: string }>('com.news', ([id], { note }) => id.toFixed() + note.trim());

const now: StopOptions = { timeout: 0 };
await page.stop(now);

const options: TestClientOptions = { realistic: true };
await new TestClient(page, options).settle();
