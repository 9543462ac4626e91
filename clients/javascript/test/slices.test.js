// Tests when messages are written, and when queued events and the items of a stream let the event loop run. The tests set the clock.
'use strict';
const assert = require('node:assert/strict');
const { EventEmitter, once } = require('node:events');
const { Socket } = require('node:net');
const { test } = require('node:test');
const { FrameWriter } = require('../lib/node/frames');
const { platform } = require('../lib/node/index');
const { CALL, INVOCATION, PUBLISH, YIELD, runCode, setUp, until } = require('./router');

/** Stops the clock, and returns it with a function that counts the waits for the event loop. */
function stopClock(t) {
  const clock = { now: Math.ceil(performance.now()) };
  t.mock.method(performance, 'now', () => clock.now);
  const yields = t.mock.method(platform, 'yieldToLoop');
  return { clock, passes: () => yields.mock.callCount() };
}

const events = (count) => Array.from({ length: count }, (_, i) => [{}, i]);

test('queued events share a pass of the event loop for a millisecond', async (t) => {
  const { service, join } = await setUp(t);
  const { clock, passes } = stopClock(t);
  const seen = [];
  const handled = new Promise((resolve) => {
    service.subscribe('com.t', () => {
      clock.now += 0.5;
      if (seen.push(passes()) === 6) resolve();
    });
  });
  await (await join()).acceptSubscription(1, ...events(6));
  await handled;
  assert.deepEqual(seen.map((pass) => pass - seen[0]), [0, 0, 1, 1, 2, 2]);
});

test('a program that waits anew for each event misses none', async (t) => {
  const { service, join } = await setUp(t);
  stopClock(t);
  const emitter = new EventEmitter();
  service.subscribe('com.t', ([n]) => void emitter.emit('event', n));
  await (await join()).acceptSubscription(1, ...events(50));
  for (let i = 0; i < 50; i++) assert.deepEqual(await once(emitter, 'event'), [i]);
});

for (const [step, pause, want] of [[1, 0, 1100], [1 / 16, 19, 1006], [1 / 16, 20, 1100]]) {
  test(`a stream with ${step} ms for each of 1100 items and a pause of ${pause} ms takes ${want} passes of the event loop`, async (t) => {
    const { service, join } = await setUp(t);
    const { clock, passes } = stopClock(t);
    service.procedure('com.p', function* count() {
      for (let i = 0; i < 1100; i++) {
        clock.now += i === 500 ? step + pause : step;
        yield i;
      }
    });
    const peer = await join();
    await peer.acceptRegistration();
    peer.send(INVOCATION, 1, 1, {});
    assert.equal((await peer.expect(YIELD))[3][0].length, 1100);
    assert.equal(passes(), want);
  });
}

test('a stream lets the event loop run under fake timers', async (t) => {
  const { service, join } = await setUp(t);
  stopClock(t);
  service.procedure('com.p', function* count() {
    for (let i = 0; i < 1100; i++) yield i;
    let loopRan = false;
    setImmediate(() => (loopRan = true));
    for (let i = 0; i < 2000; i++) yield loopRan;
  });
  const peer = await join();
  await peer.acceptRegistration();
  peer.send(INVOCATION, 1, 1, {});
  assert.equal((await peer.expect(YIELD))[3][0].at(-1), true);
});

test('results are written before a handler begins, unless it has long been quick', async (t) => {
  const { service, join } = await setUp(t);
  const { clock } = stopClock(t);
  const add = t.mock.method(FrameWriter.prototype, 'add');
  let waiting;
  service.procedure('com.p', ([duration]) => {
    waiting = add.mock.calls[0].this.pending;
    clock.now += duration;
  });
  const peer = await join();
  await peer.acceptRegistration();
  /** Invokes the handler once for each duration, and returns how many bytes were unwritten when the last run began. */
  async function waitingAtLast(...durations) {
    peer.sendTogether(...durations.map((duration, i) => [INVOCATION, i + 1, 1, {}, [duration]]));
    await until(() => peer.inbox.length === durations.length);
    peer.inbox.length = 0;
    return waiting;
  }
  assert.equal(await waitingAtLast(0, 0, 0), 0);
  await waitingAtLast(...new Array(1000).fill(0));
  assert.ok(await waitingAtLast(0, 0, 0) > 0);
  assert.equal(await waitingAtLast(1, 0, 0), 0);
});

test('process.exit writes the messages that wait for the end of the pass', async (t) => {
  const { address, welcome } = await setUp(t);
  const exited = runCode(address, `
    service.start();
    service.ready().then(() => {
      service.publish('com.first');
      service.publish('com.second');
      service.call('com.third');
      process.exit();
    });`);
  const peer = await welcome();
  await peer.expect(PUBLISH, 'com.first');
  await peer.expect(PUBLISH, 'com.second');
  await peer.expect(CALL, 'com.third');
  await exited;
});

test('the first message of a pass is written at once, except for a call on a loaded connection', async (t) => {
  const { service, join } = await setUp(t);
  const peer = await join();
  await service.ready();
  const { clock } = stopClock(t);
  const write = t.mock.method(Socket.prototype, 'write');
  const call = () => service.call('com.p', [], { timeout: null });
  /** Returns how many writes the requests of one pass cause at once. */
  async function writesOf(...requests) {
    await platform.yieldToLoop();
    write.mock.resetCalls();
    for (const request of requests) request().catch(() => {});
    const count = write.mock.callCount();
    await platform.yieldToLoop();
    return count;
  }
  assert.equal(await writesOf(call, call, call, call), 1);
  assert.equal(await writesOf(call), 0);
  assert.equal(await writesOf(call, () => service.publish('com.t')), 1);
  clock.now += 10;
  assert.equal(await writesOf(call), 1);
  for (let i = 0; i < 6; i++) await peer.expect(CALL);
});
