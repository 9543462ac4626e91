'use strict';
const assert = require('node:assert/strict');
const { once } = require('node:events');
const { test } = require('node:test');
const { setTimeout: sleep } = require('node:timers/promises');
const { ApplicationError, callAll } = require('..');
const { platform } = require('../lib/node/index');
const {
  CALL, EVENT, GOODBYE, INVOCATION, RESULT, SUBSCRIBE, SUBSCRIBED, UNREGISTER, UNREGISTERED, UNSUBSCRIBE, UNSUBSCRIBED, YIELD,
  runCode, setUp, until,
} = require('./router');

const timeout = 600_000;

/**
 * Runs the handler outer in term 11, after a stop has unregistered both procedures, and returns its result.
 * routed has the URI and the result of each call that the router must get meanwhile.
 */
async function answerWhileStopping(service, join, outer, routed = []) {
  let unregistered = false;
  service.procedure('com.outer', async () => {
    await until(() => unregistered);
    return outer();
  });
  const peer = await join({ x_addressed_calls: true });
  await peer.acceptRegistration(1);
  await peer.acceptRegistration(2);
  await service.ready();
  peer.send(INVOCATION, 1, 2, { _term: 11 });
  service.stop();
  for (let i = 0; i < 2; i++) peer.send(UNREGISTERED, (await peer.expect(UNREGISTER))[1]);
  unregistered = true;
  for (const [uri, result] of routed) await peer.answer(uri, result);
  const answer = await peer.expect(YIELD);
  await peer.expect(GOODBYE);
  return answer[3][0];
}

async function collect(stream) {
  const items = [];
  for await (const item of stream) items.push(item);
  return items;
}

test('an own procedure runs locally in the term of the outer call', async (t) => {
  const { service, join } = await setUp(t);
  service.procedure('com.inner', ([value], { depth }, invocation) => {
    if (depth) return service.call('com.inner', [value], { transactionHash: 'h' });
    return [typeof value, service.term, invocation.transactionHash];
  });
  const result = await answerWhileStopping(service, join, () => service.call('com.inner', [new Date()], { kwargs: { depth: 1 } }));
  assert.deepEqual(result, ['string', 11, 'h']);
});

test('an addressed call never runs locally', async (t) => {
  const { service, join } = await setUp(t);
  service.procedure('com.inner', () => 'local');
  async function outer() {
    const one = await service.call('com.inner', [], { instance: 'other', timeout });
    const [each] = await callAll(service, 'com.inner', [], { timeout });
    return [one, each.result, await service.call('com.inner')];
  }
  const find = ['wamp.registration.find_callees', [{ session: 7, instance: 'other' }]];
  const routed = [find, ['com.inner', 'one'], find, ['com.inner', 'all']];
  assert.deepEqual(await answerWhileStopping(service, join, outer, routed), ['one', 'all', 'local']);
});

test('a local call fails like any other', async (t) => {
  const { service, join } = await setUp(t);
  const cases = [
    [() => Promise.reject(new ApplicationError('com.own')), 'com.own', timeout],
    [() => Promise.reject(new Error('handler broke')), 'wamp.error.runtime_error', timeout],
    [() => NaN, 'wamp.error.invalid_payload', timeout],
    [(signal) => once(signal, 'abort'), 'wamp.error.timeout', 10],
  ];
  service.procedure('com.inner', ([i], _, invocation) => cases[i][0](invocation.signal));
  const fail = ([, , limit], i) => service.call('com.inner', [i], { timeout: limit }).catch((error) => error.error);
  assert.deepEqual(await answerWhileStopping(service, join, () => Promise.all(cases.map(fail))), cases.map(([, uri]) => uri));
});

test('an own procedure streams locally', async (t) => {
  const { service, join } = await setUp(t);
  service.procedure('com.inner', function* () {
    yield 1;
    yield service.term;
  });
  assert.deepEqual(await answerWhileStopping(service, join, () => collect(service.stream('com.inner'))), [1, 11]);
});

test('an own procedure is called through the router before the stop', async (t) => {
  const { service, join } = await setUp(t);
  service.procedure('com.p', () => service.call('com.p'));
  const peer = await join();
  await peer.acceptRegistration();
  peer.send(INVOCATION, 1, 1, {});
  peer.send(RESULT, (await peer.expect(CALL, 'com.p'))[1], {}, [7]);
  assert.deepEqual((await peer.expect(YIELD))[3], [7]);
});

test('stop waits for an open stream', async (t) => {
  const { service, join } = await setUp(t);
  const peer = await join();
  const items = collect(service.stream('com.p'));
  const [, request] = await peer.expect(CALL);
  service.stop();
  await sleep(50);
  assert.deepEqual(peer.inbox, []);
  peer.send(RESULT, request, { progress: true }, [1]);
  peer.send(RESULT, request, {}, [2]);
  assert.deepEqual(await items, [1, 2]);
  await peer.expect(GOODBYE);
});

test('stop without a router does not wait for the timeout of a call', { timeout: 60_000 }, async (t) => {
  const { service } = await setUp(t);
  service.start(); // the router never answers HELLO
  const failed = assert.rejects(service.call('com.p', [], { timeout }), { error: 'wamp.error.not_connected' });
  await service.stop();
  await failed;
});

test('a service starts again, and resumes behind the last event that it has handled', async (t) => {
  const { service, join, welcome, log } = await setUp(t);
  let handled = 0;
  service.subscribe('com.t', async () => {
    handled++;
    await until(() => log.join().includes('dropped'));
  }, { resume: true });
  let peer = await join();
  assert.throws(() => service.start(), /already started/);
  const [, request] = await peer.expect(SUBSCRIBE);
  peer.sendTogether([SUBSCRIBED, request, 5], [EVENT, 5, 1, { _position: 'a' }], [EVENT, 5, 2, { _position: 'b' }]);
  await until(() => handled === 1);
  const stopped = service.stop({ timeout: 0 });
  await peer.expect(UNSUBSCRIBE);
  await peer.expect(GOODBYE);
  peer.send(GOODBYE, {}, 'wamp.close.goodbye_and_out');
  await stopped;
  assert.match(log.join(), /dropped 1 events of com.t: not handled before the timeout of the stop/);
  service.start();
  peer = await welcome();
  assert.equal((await peer.expect(SUBSCRIBE))[2]._position, 'a');
  assert.equal(service.stopping, false);
});

test('a stop unsubscribes, and finishes the events that have arrived until then', async (t) => {
  const { service, join, log } = await setUp(t);
  service.subscribe('com.t', async ([number]) => {
    await until(() => service.stopping);
    await service.call('com.p', [number], { timeout });
  });
  const peer = await join();
  await peer.acceptSubscription(5, [{}, 1], [{}, 2]);
  await service.ready();
  void service.stop();
  const [, request] = await peer.expect(UNSUBSCRIBE);
  for (const number of [1, 2]) assert.deepEqual(await peer.answer('com.p'), [number]);
  await sleep(20); // the queue is empty meanwhile
  peer.sendTogether([EVENT, 5, 1, {}, [3]], [UNSUBSCRIBED, request]);
  assert.deepEqual(await peer.answer('com.p'), [3]);
  await peer.expect(GOODBYE);
  assert.doesNotMatch(log.join(), /dropp/);
});

test('the events that remain 20 s after a signal are logged, and give the status 1', async (t) => {
  const { address, welcome } = await setUp(t);
  const running = runCode(address, `
    const { timers } = require('node:test').mock;
    service.subscribe('com.t', async ([number]) => {
      console.error('handling', number);
      if (number === 1) {
        timers.enable({ apis: ['setTimeout'] });
        process.kill(process.pid);
        while (!service.stopping) await new Promise(setImmediate);
      }
      await service.call('com.p', [], { timeout: null });
      timers.tick(number === 1 ? 15_000 : 5001);
    });
    service.run();`);
  const peer = await welcome();
  await peer.acceptSubscription(5, ...[1, 2, 3, 4].map((number) => [{}, number]));
  peer.send(UNSUBSCRIBED, (await peer.expect(UNSUBSCRIBE))[1]);
  await peer.answer('com.p');
  await peer.answer('com.p');
  await peer.expect(GOODBYE);
  peer.socket.terminate();
  const { status, log } = await running;
  assert.match(log, /handling 2\n.*ERROR dropped 2 events of com.t: not handled within 20 s of the stop/);
  assert.equal(status, 1, log);
});

test('run logs the signal at which it stops', async (t) => {
  const { service, log } = await setUp(t);
  const onSignal = t.mock.method(platform, 'onSignal', () => () => {});
  const running = service.run();
  const [signaled] = onSignal.mock.calls[0].arguments;
  signaled('SIGTERM');
  await running;
  assert.ok(log.includes('stopping: received SIGTERM'));
});

test('a stop that lasts 5 s logs the handlers that it waits for', async (t) => {
  const { service, join, log } = await setUp(t);
  const running = new Set();
  async function retire([name]) {
    running.add(name);
    await Promise.race([service.stop(), until(() => !running.has(name))]);
  }
  service.procedure('com.retire', retire);
  service.subscribe('com.news', retire);
  const peer = await join();
  await peer.acceptSubscription(5);
  await peer.acceptRegistration();
  await service.ready();
  const setInterval = t.mock.method(globalThis, 'setInterval');
  peer.send(EVENT, 5, 1, {}, ['event']);
  await peer.expect(UNREGISTER);
  await peer.expect(UNSUBSCRIBE);
  peer.sendTogether([INVOCATION, 1, 1, {}, ['first']], [INVOCATION, 2, 1, {}, ['second']]);
  await until(() => running.size === 3);
  const { arguments: [check], result: timer } = setInterval.mock.calls.find((call) => call.arguments[1] === 5000);
  clearInterval(timer);
  check();
  check();
  running.delete('event');
  running.delete('first');
  await peer.expect(YIELD);
  await until(() => {
    check();
    return log.at(-1).endsWith('of com.retire');
  });
  running.clear();
  assert.deepEqual(log.filter((line) => line.startsWith('still')), [
    'still stopping: waiting for the handlers of com.news, com.retire',
    'still stopping: waiting for the handlers of com.retire',
  ]);
});

/** Reports whether the event loop gets a turn while a failing request is repeated. */
async function letsOthersRun(request) {
  let turned = false;
  setImmediate(() => (turned = true));
  for (let i = 0; i < 100 && !turned; i++) await assert.rejects(request());
  return turned;
}

test('a loop of requests lets a handler finish after the timeout of a stop', async (t) => {
  const { service, join } = await setUp(t);
  let finish;
  service.subscribe('com.t', () => new Promise((resolve) => (finish = resolve)));
  const peer = await join();
  await peer.acceptSubscription(1, [{}]);
  await until(() => finish);
  service.stop({ timeout: 0 });
  await peer.expect(UNSUBSCRIBE);
  await peer.expect(GOODBYE);
  peer.send(GOODBYE, {}, 'wamp.close.goodbye_and_out');
  await until(() => !service.session);
  const outcomes = [await letsOthersRun(() => service.call('com.p')), await letsOthersRun(() => service.publish('com.t'))];
  finish();
  assert.deepEqual(outcomes, [true, true]);
});

test('a loop of calls with a short timeout lets a closing connection end', async (t) => {
  const { service, join } = await setUp(t);
  const peer = await join();
  const last = service.call('com.p', [], { timeout });
  peer.send(RESULT, (await peer.expect(CALL))[1], {});
  peer.socket.close();
  await last;
  assert.ok(await letsOthersRun(() => service.call('com.p', [], { timeout: 50 })));
});
