// Tests the order in which calls are repeated after a stopping router hands them back, and the delays of other retries.
'use strict';
const assert = require('node:assert/strict');
const { test } = require('node:test');
const { CALL, ERROR, EVENT, GOODBYE, RESULT, setUp } = require('./router');

const timeout = 600_000;
const REFUSED = { refused_by_router: true };

/** Starts 20 calls, each with its index as the argument. */
async function begin(t) {
  const fixture = await setUp(t);
  const old = await fixture.join();
  assert.equal(old.hello.roles.caller.features.x_ordered_repeats, true);
  const calls = [];
  const controllers = [];
  function call() {
    controllers.push(new AbortController());
    calls.push(fixture.service.call('com.p', [calls.length], { timeout, signal: controllers.at(-1).signal }));
  }
  while (calls.length < 20) call();
  const requests = [];
  while (requests.length < calls.length) requests.push((await old.expect(CALL))[1]);
  async function answerInOrder(next, first) {
    for (let n = first; n < calls.length; n++) assert.deepEqual(await next.answer('com.p'), [n]);
    await Promise.all(calls.slice(first));
  }
  return { ...fixture, old, calls, controllers, call, requests, answerInOrder };
}

test('a move repeats calls in order, before new ones and without the canceled ones', async (t) => {
  const { welcome, old, calls, controllers, call, requests, answerInOrder } = await begin(t);
  old.send(EVENT, 2 ** 53, 1, { topic: 'wamp.session.on_stop' });
  const next = await welcome();
  await old.answer('wamp.session.prepare_move');
  const move = await old.expect(CALL, 'wamp.session.move');
  call();
  for (const request of requests.slice(2).reverse()) old.send(ERROR, CALL, request, {}, 'wamp.error.unavailable', [], REFUSED);
  old.send(RESULT, requests[0], {});
  await calls[0];
  controllers[2].abort();
  await assert.rejects(calls[2], { name: 'AbortError' });
  old.sendTogether([RESULT, requests[1], {}], [RESULT, move[1], {}]);
  await calls[1];
  // Start a new call in each microtask: before, during and after the move to the new session.
  while (calls.length < 100) {
    call();
    await Promise.resolve();
  }
  await answerInOrder(next, 3);
});

test('GOODBYE repeats calls in order and before new ones', async (t) => {
  const { welcome, old, call, requests, answerInOrder } = await begin(t);
  for (const request of requests.slice(10)) old.send(ERROR, CALL, request, { x_handed_back: true }, 'wamp.error.unavailable', [], REFUSED);
  old.send(GOODBYE, {}, 'wamp.close.drained');
  const next = await welcome();
  call();
  await answerInOrder(next, 0);
});

test('retry delays stay short although a router asks for longer ones', async (t) => {
  const { service, join } = await setUp(t);
  const peer = await join();
  const result = service.call('com.p', [], { timeout });
  const [, request] = await peer.expect(CALL);
  t.mock.method(Math, 'random', () => 0);
  const timers = t.mock.method(globalThis, 'setTimeout');
  peer.send(ERROR, CALL, request, { x_back_off: true }, 'wamp.error.no_available_callee', [], REFUSED);
  await Promise.all([result, peer.answer('com.p')]);
  assert.ok(timers.mock.calls.some((call) => call.arguments[1] === 20));
});

test('a move does not start the time limit for repeating a call', async (t) => {
  const { service, join, welcome } = await setUp(t);
  const old = await join();
  const result = service.call('com.p', [], { idempotent: true, timeout: null });
  const [, first] = await old.expect(CALL);
  old.send(EVENT, 2 ** 53, 1, { topic: 'wamp.session.on_stop' });
  const next = await welcome();
  await old.answer('wamp.session.prepare_move');
  const move = await old.expect(CALL, 'wamp.session.move');
  old.send(ERROR, CALL, first, { x_handed_back: true }, 'wamp.error.unavailable', [], REFUSED);
  old.send(RESULT, move[1], {});
  const [, second] = await next.expect(CALL);
  const later = performance.now() + 11_000;
  t.mock.method(performance, 'now', () => later);
  next.send(ERROR, CALL, second, {}, 'wamp.error.canceled');
  await Promise.all([result, next.answer('com.p')]);
});
