// Tests the function register: procedures that come and go while a Service runs.
'use strict';
const assert = require('node:assert/strict');
const { test } = require('node:test');
const { setImmediate: nextTurn } = require('node:timers/promises');
const { setFlagsFromString } = require('node:v8');
const { runInNewContext } = require('node:vm');
const { z } = require('zod');
const { ApplicationError, Service, register } = require('..');
const { TestClient } = require('../testing');
const {
  CALL, ERROR, EVENT, GOODBYE, INTERRUPT, INVOCATION, PUBLISH, PUBLISHED, REGISTER, REGISTERED, RESULT, UNREGISTER, UNREGISTERED, YIELD,
  setUp, until,
} = require('./router');

const EXISTS = 'wamp.error.procedure_already_exists';
const UNAVAILABLE = 'wamp.error.unavailable';
const CANCELED = { error: 'wamp.error.canceled' };

/** Returns a connected service. Its pauses of a second end only when the test calls retry. */
async function connect(t, declare = () => {}) {
  const fixture = await setUp(t, { silenceTimeout: 600_000 });
  const { service } = fixture;
  const pauses = [];
  const setTimer = setTimeout;
  t.mock.method(globalThis, 'setTimeout', (action, delay) => {
    if (delay !== 1000) return setTimer(action, delay);
    pauses.push(action);
    return setTimer(action, 600_000).unref();
  });
  declare(service);
  const peer = await fixture.join();
  await until(() => fixture.log.some((line) => line.startsWith('connected')));

  async function retry() {
    await until(() => pauses.length > 0);
    pauses.shift()();
  }

  /** Checks that the service has sent nothing, with a publication that must be the next message. */
  async function expectSilence(at = peer) {
    const published = service.publish('com.t');
    at.send(PUBLISHED, (await at.expect(PUBLISH))[1], 1);
    await published;
  }
  return { ...fixture, peer, pauses, retry, expectSilence };
}

async function refuse(peer, type, error) {
  peer.send(ERROR, type, (await peer.expect(type))[1], {}, error);
}

async function invoke(peer, registration, details = {}) {
  peer.send(INVOCATION, 1, registration, details);
  return (await peer.expect(YIELD))[3][0];
}

test('only a procedure without a policy asks for the declared one', async (t) => {
  const { service, peer } = await connect(t);
  register(service, 'com.unnamed', () => {});
  register(service, 'com.named', () => {}, { invoke: 'single' });
  assert.deepEqual((await peer.expect(REGISTER, 'com.unnamed'))[2], { x_invoke_as_declared: true });
  assert.deepEqual((await peer.expect(REGISTER, 'com.named'))[2], { invoke: 'single' });
});

test('REGISTER has the options, and precedes the next request', async (t) => {
  const { service, peer } = await connect(t);
  const registration = register(service, 'com.device.', () => 21, { match: 'prefix', invoke: 'last', concurrency: 2 });
  const called = service.call('com.next');
  const [, request, options] = await peer.expect(REGISTER, 'com.device.');
  assert.deepEqual(options, { match: 'prefix', invoke: 'last', concurrency: 2 });
  peer.sendTogether([REGISTERED, request, 7], [RESULT, (await peer.expect(CALL))[1], {}]);
  await Promise.all([registration.ready(), called]);
  assert.equal(await invoke(peer, 7), 21);
});

test('a mistake is an error at the call', () => {
  const service = new Service();
  const handler = () => {};
  service.procedure('com.declared', handler);
  register(service, 'com.added', handler);
  assert.throws(() => register(service, 'com..p', handler), /is not a URI/);
  assert.throws(() => register(service, 'com.p'), /expected a function/);
  assert.throws(() => register(service, 'com.p', handler, { invoke: 'all' }), /invoke: "all"/);
  assert.throws(() => register(service, 'com.p', handler, { concurency: 1 }), /"concurency"/);
  assert.throws(() => register(service, 'com.declared', handler), /already has a handler/);
  assert.throws(() => register(service, 'com.added', handler), /already has a handler/);
  assert.throws(() => service.procedure('com.added', handler), /already has a handler/);
  assert.throws(() => register('com.p', handler), /register takes a Service/);
  assert.deepEqual(Object.keys(service.describe().paths).filter((path) => path.includes('added')), []);
});

test('hooks, validation, streams and cancellation apply', async (t) => {
  const { service, peer } = await connect(t, (declared) => declared.use(({ authid }, next) => {
    if (authid !== 'ann') throw new ApplicationError('com.error.stranger');
    return next();
  }));
  register(service, 'com.p', async function* ([first], _, { signal }) {
    yield first;
    await until(() => signal.aborted);
    yield first;
  }, { args: z.tuple([z.number()]) });
  await peer.acceptRegistration(7);
  peer.send(INVOCATION, 1, 7, { caller_authid: 'eve' }, [1]);
  assert.equal((await peer.expect(ERROR))[4], 'com.error.stranger');
  peer.send(INVOCATION, 2, 7, { caller_authid: 'ann' }, ['one']);
  assert.equal((await peer.expect(ERROR))[4], 'wamp.error.invalid_argument');
  peer.send(INVOCATION, 3, 7, { caller_authid: 'ann', receive_progress: true }, [1]);
  assert.deepEqual(await peer.expect(YIELD), [YIELD, 3, { progress: true }, [1]]);
  peer.send(INTERRUPT, 3, {});
  assert.equal((await peer.expect(ERROR))[4], CANCELED.error);
});

test('a URI has one open request, and the old handler serves until UNREGISTERED', async (t) => {
  const { service, peer, expectSilence } = await connect(t);
  const old = register(service, 'com.p', () => 'old');
  const waiting = assert.rejects(old.ready(), CANCELED);
  old.unregister();
  const fresh = register(service, 'com.p', () => 'new');
  old.unregister();
  await waiting;
  const [, request] = await peer.expect(REGISTER);
  await expectSilence();
  peer.send(REGISTERED, request, 7);
  const unregister = await peer.expect(UNREGISTER);
  assert.equal(await invoke(peer, 7), 'old');
  peer.send(UNREGISTERED, unregister[1]);
  await peer.acceptRegistration(7);
  await fresh.ready();
  assert.equal(await invoke(peer, 7), 'new');
});

test('a handler that removes itself finishes its call', async (t) => {
  const { service, peer } = await connect(t);
  let finish;
  const registration = register(service, 'com.p', () => {
    registration.unregister();
    return new Promise((resolve) => (finish = resolve));
  });
  peer.sendTogether([REGISTERED, (await peer.expect(REGISTER))[1], 7], [INVOCATION, 1, 7, {}]);
  peer.send(UNREGISTERED, (await peer.expect(UNREGISTER))[1]);
  finish('done');
  assert.deepEqual((await peer.expect(YIELD))[3], ['done']);
});

test('a refusal fails ready, is logged once, and is retried without delaying the Service', async (t) => {
  let registration;
  const { service, peer, log, retry } = await connect(t, (declared) => (registration = register(declared, 'com.p', () => 1)));
  await service.ready();
  for (let i = 0; i < 2; i++) {
    await refuse(peer, REGISTER, EXISTS);
    await assert.rejects(registration.ready(), { name: 'CallError', error: EXISTS });
    await retry();
  }
  await peer.acceptRegistration(7);
  assert.equal(await invoke(peer, 7), 1);
  await registration.ready();
  assert.deepEqual(log.filter((line) => line.includes('com.p')), [`cannot register com.p, and will try again: ${EXISTS}`]);
});

test('unregister ends the retries of a refused procedure', async (t) => {
  const { service, peer, retry, expectSilence } = await connect(t);
  const registration = register(service, 'com.p', () => 1);
  await refuse(peer, REGISTER, EXISTS);
  await assert.rejects(registration.ready(), { error: EXISTS });
  registration.unregister();
  await retry();
  await expectSilence();
  await assert.rejects(registration.ready(), CANCELED);
});

test('a procedure that is refused after unregister is not retried', async (t) => {
  const { service, peer, pauses, expectSilence } = await connect(t);
  register(service, 'com.p', () => 1).unregister();
  await refuse(peer, REGISTER, EXISTS);
  await expectSilence();
  for (const endPause of pauses) endPause();
  await expectSilence();
});

test('an unavailable router does not fail ready, and is logged only if that lasts', async (t) => {
  const { service, peer, log, retry } = await connect(t);
  const ready = register(service, 'com.p', () => 1).ready();
  const lines = [];
  for (let i = 0; i < 6; i++) {
    await refuse(peer, REGISTER, UNAVAILABLE);
    await retry();
    lines.push(log.filter((line) => line.includes('com.p')).length);
  }
  await peer.acceptRegistration();
  await ready;
  assert.deepEqual(lines, [0, 0, 0, 0, 1, 1]);
});

test('a failed UNREGISTER is repeated, unless the registration is gone', async (t) => {
  const { service, peer, retry } = await connect(t);
  const registration = register(service, 'com.p', () => 'old');
  await peer.acceptRegistration(7);
  await registration.ready();
  registration.unregister();
  register(service, 'com.p', () => 'new');
  await refuse(peer, UNREGISTER, UNAVAILABLE);
  assert.equal(await invoke(peer, 7), 'old');
  await retry();
  await refuse(peer, UNREGISTER, 'wamp.error.no_such_registration');
  await peer.acceptRegistration(8);
  assert.equal(await invoke(peer, 8), 'new');
});

test('a revoked procedure returns, and the job keeps its lease', async (t) => {
  let lease;
  const { service, peer, log } = await connect(t, (declared) => {
    declared.procedure('com.declared', () => {});
    declared.job((given) => (lease = given).sleep());
  });
  await peer.acceptRegistration(1);
  await peer.answer('wamp.service.lease', { held: true, term: 1, release: false, duration: 600_000 });
  await peer.expect(CALL, 'wamp.service.lease');
  register(service, 'com.p', () => 1);
  await peer.acceptRegistration(7);
  assert.equal(await invoke(peer, 7), 1);
  peer.send(UNREGISTERED, 0, { registration: 7 });
  await peer.acceptRegistration(8);
  assert.equal(await invoke(peer, 8), 1);
  assert.deepEqual([lease.finishing, lease.lost], [false, false]);
  assert.deepEqual(log.filter((line) => line.includes('removed')), ['the router has removed the registration of com.p']);
});

test('a new session gets the remaining procedures before the onSession callbacks run', async (t) => {
  let sessions = 0;
  const { service, peer, welcome, expectSilence } = await connect(t, (declared) => declared.onSession(() => sessions++));
  const kept = register(service, 'com.kept', () => 1);
  const removed = register(service, 'com.removed', () => 2);
  await peer.acceptRegistration(1);
  await peer.expect(REGISTER);
  peer.socket.terminate();
  await until(() => service.state === 'connecting');
  removed.unregister();
  const ready = kept.ready().then(() => sessions);
  const next = await welcome();
  const [, request] = await next.expect(REGISTER, 'com.kept');
  await expectSilence(next);
  assert.equal(sessions, 1);
  next.send(REGISTERED, request, 7);
  await ready;
  await until(() => sessions === 2);
});

test('a procedure that is added during a move is registered at the new router', async (t) => {
  const { service, peer, welcome } = await connect(t);
  peer.send(EVENT, 2 ** 53, 1, { topic: 'wamp.session.on_stop' });
  const next = await welcome();
  await peer.answer('wamp.session.prepare_move');
  const move = await peer.expect(CALL, 'wamp.session.move');
  const ready = register(service, 'com.p', () => 1).ready();
  peer.send(RESULT, move[1], {});
  await next.acceptRegistration(7);
  await ready;
  assert.equal(await invoke(next, 7), 1);
});

test('a stop unregisters and finishes open calls, and a restart registers again', async (t) => {
  const { service, peer, welcome } = await connect(t);
  let unregistered = false;
  const outer = register(service, 'com.outer', async () => {
    await until(() => unregistered);
    return service.call('com.inner');
  });
  const inner = register(service, 'com.inner', () => 'local');
  await peer.acceptRegistration(1);
  await outer.ready();
  const [, request] = await peer.expect(REGISTER);
  peer.send(INVOCATION, 1, 1, {});
  const waiting = assert.rejects(inner.ready(), CANCELED);
  const stopped = service.stop();
  await waiting;
  peer.send(UNREGISTERED, (await peer.expect(UNREGISTER))[1]);
  peer.send(REGISTERED, request, 2);
  peer.send(UNREGISTERED, (await peer.expect(UNREGISTER))[1]);
  unregistered = true;
  assert.deepEqual((await peer.expect(YIELD))[3], ['local']);
  await peer.expect(GOODBYE);
  peer.socket.terminate();
  await stopped;
  service.start();
  const next = await welcome();
  await next.acceptRegistration(1);
  await next.acceptRegistration(2);
  await Promise.all([outer.ready(), inner.ready()]);
});

test('calls with a term cause no warning', async (t) => {
  const { service, peer, log } = await connect(t);
  const warnings = () => log.filter((line) => line.includes('WampService')).map((line) => line.split(':')[0]);
  for (const id of [1, 2]) {
    register(service, `com.p${id}`, () => {});
    await peer.acceptRegistration(id);
  }
  for (const id of [1, 2]) await invoke(peer, id, { _term: 5 });
  assert.deepEqual(warnings(), []);
});

test('a removed procedure leaves no reference to its handler', async (t) => {
  setFlagsFromString('--expose-gc');
  const collectGarbage = runInNewContext('gc');
  const { service, peer, expectSilence } = await connect(t);
  function addAndRemove(uri) {
    const handler = () => {};
    register(service, uri, handler).unregister();
    return new WeakRef(handler);
  }
  const handlers = [addAndRemove('com.accepted'), addAndRemove('com.refused')];
  await peer.acceptRegistration();
  await refuse(peer, REGISTER, EXISTS);
  peer.send(UNREGISTERED, (await peer.expect(UNREGISTER))[1]);
  await expectSilence();
  await nextTurn();
  collectGarbage();
  assert.deepEqual(handlers.map((handler) => handler.deref()), [undefined, undefined]);
});

test('the test client calls the procedures that register has added', async () => {
  const service = new Service();
  const registerDevice = (device) => register(service, `com.device.${device}`, () => device);
  const seen = [];
  service.use(({ uri }, next) => {
    seen.push(uri);
    return next();
  });
  const early = registerDevice('early').ready();
  const client = new TestClient(service, { realistic: true });
  const late = registerDevice('late');
  const any = register(service, 'com.device.', () => 'any', { match: 'prefix' });
  await Promise.all([early, late.ready()]);
  assert.deepEqual([await client.call('com.device.early'), await client.call('com.device.late')], ['early', 'late']);
  late.unregister();
  assert.equal(await client.call('com.device.late'), 'any');
  any.unregister();
  await assert.rejects(client.call('com.device.late'), { error: 'wamp.error.no_such_procedure' });
  assert.deepEqual(seen, ['com.device.early', 'com.device.late', 'com.device.late']);
  await client.close();
});

test('an ES module can import register by name', async () => {
  assert.equal((await import('../index.js')).register, register);
});
