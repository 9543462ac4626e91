// Tests that the text of a handler's unexpected error stays in the log.
'use strict';
const assert = require('node:assert/strict');
const { test } = require('node:test');
const { ApplicationError, CallError, Service } = require('..');
const { TestClient } = require('../testing');
const { ERROR, INVOCATION, setUp } = require('./router');

function fail() {
  throw Object.assign(new Error('--password=hunter2'), { command: 'hunter2' });
}

function* failInStream() {
  yield fail();
}

/** Calls the registration 1, and returns the URI, arguments and keyword arguments of its error. */
async function errorOf(peer) {
  peer.send(INVOCATION, 1, 1, {});
  return (await peer.expect(ERROR)).slice(4);
}

async function assertOnlyReference(peer, log, ...kwargs) {
  const [uri, args, ...rest] = await errorOf(peer);
  assert.deepEqual([uri, rest], ['wamp.error.runtime_error', kwargs]);
  const [, reference] = /^the handler failed \(reference ([0-9a-f]{12})\)$/.exec(args.join()) ?? assert.fail(JSON.stringify(args));
  assert.match(log.at(-1), new RegExp(`^the handler of com.p failed \\(reference ${reference}\\): .*hunter2`));
  return reference;
}

for (const [name, handler, hook, ...kwargs] of [
  ['a handler', fail],
  ['a stream', failInStream],
  ['a hook', () => {}, fail],
  ['an ApplicationError without a URI', () => Promise.reject(new ApplicationError('no hunter2'))],
  ['a nested call', () => Promise.reject(new CallError('wamp.error.timeout', ['hunter2'])), undefined, { cause: 'wamp.error.timeout' }],
]) {
  test(`the caller gets only a reference to the failure of ${name}`, async (t) => {
    const { service, join, log } = await setUp(t);
    if (hook) service.use(hook);
    service.procedure('com.p', handler);
    const peer = await join();
    await peer.acceptRegistration();
    await service.ready();
    assert.notEqual(await assertOnlyReference(peer, log, ...kwargs), await assertOnlyReference(peer, log, ...kwargs));
  });
}

test('a handler of Autobahn sends only deliberate errors', async (t) => {
  const { service, join, log } = await setUp(t);
  const peer = await join();
  await service.ready();
  const answers = [fail, () => Promise.reject(new ApplicationError('com.sold_out', ['chair']))];
  await Promise.all([service.session.register('com.p', () => answers.shift()()), peer.acceptRegistration()]);
  await assertOnlyReference(peer, log);
  assert.deepEqual(await errorOf(peer), ['com.sold_out', ['chair']]);
});

const quotingSchema = { '~standard': { validate: () => ({ issues: [{ message: 'received "hunter2"', path: ['user'] }] }) } };

for (const [name, handler, options, place] of [
  ['toJSON', () => ({ user: { toJSON: fail } }), {}, 'result.user'],
  ['a schema', () => ({}), { returns: quotingSchema }, 'returns.user'],
]) {
  test(`the caller gets only the place at which ${name} refuses a result`, async (t) => {
    const { service, join, log } = await setUp(t);
    service.procedure('com.p', handler, options);
    const peer = await join();
    await peer.acceptRegistration();
    await service.ready();
    const [uri, [message]] = await errorOf(peer);
    assert.equal(uri, 'wamp.error.invalid_payload');
    assert.ok(message.includes(place) && !message.includes('hunter2'), message);
    assert.match(log.at(-1), /hunter2/);
  });
}

test('a test client shows the cause', async (t) => {
  const service = new Service({ logger: { info() {}, warn() {}, error() {} } });
  service.procedure('com.p', fail);
  service.procedure('com.q', () => ({}), { returns: quotingSchema });
  const client = new TestClient(service);
  t.after(() => client.close());
  await assert.rejects(client.call('com.p', [], { timeout: null }), { args: ['Error: --password=hunter2'] });
  await assert.rejects(client.call('com.q', [], { timeout: null }), /hunter2/);
});
