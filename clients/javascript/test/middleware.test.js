'use strict';
const assert = require('node:assert/strict');
const { AsyncLocalStorage } = require('node:async_hooks');
const { once } = require('node:events');
const { test } = require('node:test');
const { ApplicationError, Service } = require('..');
const { TestClient } = require('../testing');

const logger = { info() {}, warn() {}, error() {} };
const fail = (uri) => Promise.reject(new ApplicationError(uri));

test('hooks enclose validation, streams and events, the first one outermost', async () => {
  const service = new Service({ logger });
  const path = new AsyncLocalStorage();
  const seen = [];
  const note = (what) => seen.push(`${what} in ${path.getStore()}`);
  const args = { '~standard': { validate: () => ({ value: [note('validation')] }) } };
  service.procedure('com.p', async function* () {
    yield 1;
    note('last item');
  }, { args });
  service.subscribe('com.t', () => note('event'));
  for (const name of 'ab') {
    service.use(async (_, next) => {
      await path.run((path.getStore() ?? '') + name, next);
      seen.push(name);
    });
  }
  const client = new TestClient(service);
  assert.deepEqual(await client.call('com.p'), [1]);
  await client.deliver('com.t');
  assert.deepEqual(seen, ['validation in ab', 'last item in ab', 'b', 'a', 'event in ab', 'b', 'a']);
  assert.throws(() => service.use(() => {}), /before the Service is started/);
});

for (const [name, hook, failures, want] of [
  ['refuses', () => fail('com.refused'), 1, /com.refused/],
  ['replaces an error', (_, next) => next().catch(() => fail('com.replaced')), 1, /com.replaced/],
  ['swallows an error', (_, next) => next().catch(() => 'other'), 1, /com.own/],
  ['fails afterwards', (_, next) => next().then(() => fail('com.conflict')), 0, /com.conflict/],
  ['does not await next', (_, next) => void next(), 1, /com.own/],
  ['does not call next', () => {}, 0, /without calling next/],
  ['tries again', (_, next) => next().catch(next), 1, /^done$/],
]) {
  test(`a hook that ${name}`, async () => {
    const service = new Service({ logger });
    let runs = 0;
    service.use(hook);
    service.procedure('com.p', () => (runs++ < failures ? fail('com.own') : 'done'));
    assert.match(await new TestClient(service).call('com.p').catch(String), want);
  });
}

test('a hook that gives up aborts its handler', async () => {
  const service = new Service({ logger });
  service.use((_, next) => Promise.race([next(), fail('com.late')]));
  let aborted;
  service.procedure('com.p', async (args, kwargs, { signal }) => {
    aborted = await once(signal, 'abort');
  });
  const client = new TestClient(service);
  await assert.rejects(client.call('com.p'), { error: 'com.late' });
  await client.close();
  assert.ok(aborted);
});

test('a hook sees the sender and can skip an event, but sees no job and no outgoing call', async () => {
  const service = new Service({ logger });
  const seen = [];
  service.use(async ({ kind, uri, args, kwargs, authid, authrole, attributes }, next) => {
    seen.push([kind, uri, args, kwargs, authid, authrole, attributes.tenant]);
    if (kind === 'call') await next();
  });
  service.procedure('com.own.', () => service.call('com.other'), { match: 'prefix' });
  service.subscribe('com.', assert.fail, { match: 'prefix' });
  const read = [];
  service.job(async () => {
    for await (const event of service.events('com.t')) read.push(...event.args);
  });
  const client = new TestClient(service);
  client.standIn('com.other', () => 1);
  await client.startJobs().reading('com.t');
  const ann = { authid: 'ann', authrole: 'user', attributes: { tenant: 'acme' } };
  await client.call('com.own.p', [1], { kwargs: { b: 2 }, caller: ann });
  await client.deliver('com.t', [3], { publisher: ann });
  await client.close();
  assert.deepEqual(seen, [['call', 'com.own.p', [1], { b: 2 }, 'ann', 'user', 'acme'], ['event', 'com.t', [3], {}, 'ann', 'user', 'acme']]);
  assert.deepEqual(read, [3]);
});
