'use strict';
const assert = require('node:assert/strict');
const { test } = require('node:test');
const { setImmediate: nextTurn } = require('node:timers/promises');
const { HeldLease } = require('../lib/jobs');

const DAY = 86_400_000;

/** Returns a lease that never expires, and the pending timers, which fire only when the test calls them. */
function setUp(t) {
  const timers = new Set();
  t.mock.method(globalThis, 'setTimeout', (fire, delay) => {
    const timer = { fire, delay };
    timers.add(timer);
    return timer;
  });
  t.mock.method(globalThis, 'clearTimeout', (timer) => timers.delete(timer));
  return { heldLease: new HeldLease({ term: 1, until: Infinity }), timers };
}

for (const milliseconds of [2 ** 31 - 1, 2 ** 31, 30 * DAY, 365 * DAY]) {
  test(`a sleep of ${milliseconds} ms wakes on time`, async (t) => {
    const { heldLease, timers } = setUp(t);
    let now = 0;
    const woken = heldLease.lease.sleep(milliseconds).then(() => now);
    for (const timer of timers) {
      assert.ok(timer.delay < 2 ** 31, 'Node.js would fire this timer at once');
      now += timer.delay;
      timer.fire();
      await nextTurn();
    }
    assert.equal(now, milliseconds);
    assert.equal(await woken, milliseconds);
  });
}

test('a long sleep that ends early leaves no timer', async (t) => {
  const { heldLease, timers } = setUp(t);
  const sleeping = Promise.all([heldLease.lease.sleep(60 * DAY), heldLease.lease.sleep()]);
  const [first] = timers;
  timers.delete(first);
  first.fire();
  assert.equal(timers.size, 1);
  heldLease.finish.set();
  await sleeping;
  assert.equal(timers.size, 0);
});
