'use strict';
const assert = require('node:assert/strict');
const { test } = require('node:test');
const { setTimeout: sleep } = require('node:timers/promises');
const { ApplicationError } = require('..');
const {
  CALL, ERROR, EVENT, GOODBYE, INTERRUPT, INVOCATION, REGISTER, RESULT, SUBSCRIBE, SUBSCRIBED, UNREGISTER, UNREGISTERED, YIELD,
  setUp, until,
} = require('./router');

test('each handler has the term of its own call', async (t) => {
  const { service, join } = await setUp(t);
  let begun = 0;
  service.procedure('com.p', async () => {
    begun++;
    await until(() => begun === 2);
    return service.term;
  });
  const peer = await join();
  await peer.acceptRegistration();
  peer.send(INVOCATION, 1, 1, { _term: 11 });
  peer.send(INVOCATION, 2, 1, { _term: 12 });
  const answers = [await peer.expect(YIELD), await peer.expect(YIELD)];
  assert.deepEqual(Object.fromEntries(answers.map((answer) => [answer[1], answer[3]])), { 1: [11], 2: [12] });
  assert.throws(() => service.term, /only in/);
});

test('whatever a handler throws or returns fails only its call', async (t) => {
  const { service, join, log } = await setUp(t);
  const circular = Object.create(null);
  circular.self = circular;
  const cases = [
    [() => Promise.reject(circular), 'wamp.error.runtime_error'],
    [() => Promise.reject(), 'wamp.error.runtime_error'],
    [() => Promise.reject(new ApplicationError('no URI')), 'wamp.error.runtime_error'],
    [() => Promise.reject(new ApplicationError('com.own', [circular])), 'com.own'],
    [() => circular, 'wamp.error.invalid_payload'],
    [function* () { yield NaN; }, 'wamp.error.invalid_payload'],
    [() => 'x'.repeat(16 << 20), 'wamp.error.payload_size_exceeded'],
    [function* () { yield 'x'.repeat(16 << 20); }, 'wamp.error.payload_size_exceeded'],
    [() => Promise.reject(Object.defineProperty(new Error(), 'stack', { get: assert.fail })), 'wamp.error.runtime_error'],
  ];
  service.procedure('com.p', ([i]) => cases[i][0]());
  const peer = await join();
  await peer.acceptRegistration();
  for (const [i, [, uri]] of cases.entries()) {
    peer.send(INVOCATION, i + 1, 1, { receive_progress: true }, [i]);
    assert.equal((await peer.expect(ERROR))[4], uri, `case ${i}`);
    assert.equal(log.filter((line) => /^the (answer|handler) of com\.p /.test(line)).length, i + 1, `case ${i}`);
  }
});

test("the router's error for a nested call is not passed on as it is", async (t) => {
  const { service, join } = await setUp(t);
  service.procedure('com.p', () => service.call('com.q'));
  const peer = await join();
  await peer.acceptRegistration();
  peer.send(INVOCATION, 1, 1, {});
  peer.send(ERROR, CALL, (await peer.expect(CALL))[1], {}, 'wamp.error.canceled');
  const error = await peer.expect(ERROR);
  assert.deepEqual([error[4], error[6]], ['wamp.error.runtime_error', { cause: 'wamp.error.canceled' }]);
});

test('concurrency is registered', async (t) => {
  const { service, join } = await setUp(t);
  assert.throws(() => service.procedure('com.p', () => {}, { concurrency: 0 }), /concurrency: 0/);
  service.procedure('com.p', () => {}, { concurrency: 3 });
  const peer = await join();
  assert.equal((await peer.expect(REGISTER))[2].concurrency, 3);
});

test('a generator streams until it is interrupted', async (t) => {
  const { service, join } = await setUp(t);
  let closed = 0;
  service.procedure('com.p', function* ([limit]) {
    try {
      for (let i = 0; i !== limit; i++) yield i;
    } finally {
      closed++;
    }
  });
  const peer = await join();
  await peer.acceptRegistration();
  peer.send(INVOCATION, 1, 1, {}, [3]);
  assert.deepEqual((await peer.expect(YIELD))[3], [[0, 1, 2]]);
  peer.send(INVOCATION, 2, 1, { receive_progress: true }, [null]);
  assert.deepEqual((await peer.expect(YIELD)).slice(2), [{ progress: true }, [0]]);
  peer.send(INTERRUPT, 2, {});
  await until(() => closed === 2);
});

test('refused and revoked registrations are made again', async (t) => {
  const { service, join, log } = await setUp(t);
  service.procedure('com.p', () => 1);
  const peer = await join();
  peer.send(ERROR, REGISTER, (await peer.expect(REGISTER))[1], {}, 'wamp.error.procedure_already_exists');
  await peer.acceptRegistration();
  peer.send(UNREGISTERED, 0, { registration: 1 });
  await peer.acceptRegistration();
  peer.send(INVOCATION, 1, 1, {});
  await peer.expect(YIELD);
  assert.match(log.join(), /cannot register com.p/);
});

test('stop answers open calls before GOODBYE', async (t) => {
  const { service, join } = await setUp(t);
  service.procedure('com.p', () => service.call('com.q'));
  const peer = await join();
  await peer.acceptRegistration();
  await service.ready();
  const stopping = service.stop();
  const unregister = await peer.expect(UNREGISTER);
  peer.send(INVOCATION, 1, 1, {});
  peer.send(UNREGISTERED, unregister[1]);
  peer.send(RESULT, (await peer.expect(CALL))[1], {}, [7]);
  assert.deepEqual((await peer.expect(YIELD))[3], [7]);
  await peer.expect(GOODBYE);
  peer.send(GOODBYE, {}, 'wamp.close.goodbye_and_out');
  await stopping;
});

test('stop undoes a registration that is under way', async (t) => {
  const { service, join } = await setUp(t);
  service.procedure('com.p', () => 1);
  const peer = await join();
  await until(() => peer.inbox.length > 0);
  service.stop();
  await peer.acceptRegistration();
  await peer.expect(UNREGISTER);
});

test('a reconnect without a position reports a gap in the events', async (t) => {
  const { service, join } = await setUp(t);
  let gaps = 0;
  service.subscribe('com.t', () => {}, { resume: true, onGap: () => gaps++ });
  for (let i = 0; i < 2; i++) {
    assert.equal(gaps, 0);
    const peer = await join();
    peer.send(SUBSCRIBED, (await peer.expect(SUBSCRIBE))[1], 5);
    peer.send(GOODBYE, {}, 'wamp.close.drained');
  }
  await until(() => gaps === 1);
});

test('events arrive in order, and resume behind the last one', async (t) => {
  const { service, join, log } = await setUp(t);
  const got = [];
  service.subscribe('com.t', async ([delay], { broken }, event) => {
    await sleep(delay);
    got.push(event.position);
    if (broken) throw new Error('handler broke');
  }, { resume: 'saved', onGap: () => got.push('gap') });
  let peer = await join();
  const subscribe = await peer.expect(SUBSCRIBE);
  assert.equal(subscribe[2]._position, 'saved');
  peer.sendTogether(
    [SUBSCRIBED, subscribe[1], 5],
    [EVENT, 5, 1, { _position: 'a' }, [50], { broken: true }],
    [EVENT, 5, 2, { _position: 'b', _notice: 'gap' }],
    [EVENT, 5, 3, { _position: 'c' }, [0]],
    [GOODBYE, {}, 'wamp.close.drained'],
  );
  peer = await join();
  assert.equal((await peer.expect(SUBSCRIBE))[2]._position, 'c');
  await until(() => got.length === 3);
  assert.deepEqual(got, ['a', 'gap', 'c']);
  assert.match(log.join(), /handler broke/);
});

test("Autobahn's session works beside the package", async (t) => {
  const { service, join } = await setUp(t);
  const peer = await join();
  await service.ready();
  const call = service.session.call('com.p');
  peer.send(RESULT, (await peer.expect(CALL))[1], {}, [7]);
  assert.equal(await call, 7);
});

test('mistakes in declarations are reported', async (t) => {
  const { service, join } = await setUp(t);
  service.procedure('com.p', () => {});
  assert.throws(() => service.procedure('com.p', () => {}), /already has a handler/);
  assert.throws(() => service.procedure('com..p', () => {}), /not a URI/);
  await join();
  assert.throws(() => service.job(() => {}), /before the Service is started/);
});

test("Autobahn's registrations and subscriptions work beside those of the package", async (t) => {
  const { service, join } = await setUp(t);
  const got = [];
  service.subscribe('com.t', ([number]) => got.push(`package ${number}`));
  const peer = await join();
  peer.send(SUBSCRIBED, (await peer.expect(SUBSCRIBE))[1], 5);
  await service.ready();
  const { session } = service;
  const subscribing = session.subscribe('com.t', ([number]) => got.push(`Autobahn ${number}`));
  peer.sendTogether([SUBSCRIBED, (await peer.expect(SUBSCRIBE))[1], 5], [EVENT, 5, 1, {}, [1]]);
  await session.unsubscribe(await subscribing);
  peer.send(EVENT, 5, 2, {}, [2]);
  await until(() => got.length === 3);
  assert.deepEqual(got.sort(), ['Autobahn 1', 'package 1', 'package 2']);

  session.register('com.p', ([valid]) => (valid ? 7 : NaN));
  await peer.acceptRegistration();
  peer.send(INVOCATION, 1, 1, {}, [true]);
  assert.deepEqual((await peer.expect(YIELD))[3], [7]);
  peer.send(INVOCATION, 2, 1, {}, [false]);
  assert.equal((await peer.expect(ERROR))[4], 'wamp.error.invalid_payload');
});
