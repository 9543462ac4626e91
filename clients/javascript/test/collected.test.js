// Tests that a plain call of a streaming procedure returns an array of its items, if the array fits into a message.
'use strict';
const assert = require('node:assert/strict');
const { Readable } = require('node:stream');
const { test } = require('node:test');
const { ERROR, INVOCATION, YIELD, setUp, until } = require('./router');

const LIMIT = 1000;
const TOO_LARGE = 'wamp.error.payload_size_exceeded';

async function serve(t, handler) {
  const { service, join } = await setUp(t);
  service.procedure('com.p', handler);
  const peer = await join({ x_max_message_size: LIMIT });
  await peer.acceptRegistration();
  return peer;
}

test('a generator is closed once the limit is passed', async (t) => {
  let closedAfter;
  const peer = await serve(t, function* ([item]) {
    let count = 0;
    try {
      while (count < 2 * LIMIT) {
        count++;
        yield item;
      }
    } finally {
      closedAfter = count;
    }
  });
  for (const [item, size] of [[0, 2], ['x'.repeat(97), 100], ['語'.repeat(99), 300], [{ a: null }, 11], ['x'.repeat(2000), 2003]]) {
    peer.send(INVOCATION, size, 1, {}, [item]);
    assert.equal((await peer.expect(ERROR))[4], TOO_LARGE);
    assert.equal(closedAfter, Math.floor(LIMIT / size) + 1);
  }
});

test('a stream that never ends is destroyed once the limit is passed', async (t) => {
  const source = new Readable({ read() {} });
  source.push(Buffer.alloc(LIMIT));
  const peer = await serve(t, () => source);
  peer.send(INVOCATION, 1, 1, {});
  assert.equal((await peer.expect(ERROR))[4], TOO_LARGE);
  await until(() => source.destroyed);
});

test('an array that just fits is sent', async (t) => {
  const peer = await serve(t, function* ([size]) {
    yield 'a';
    yield 'x'.repeat(size);
  });
  const most = LIMIT - '[70,1,{},[["a",""]]]'.length;
  peer.send(INVOCATION, 1, 1, {}, [most]);
  assert.deepEqual((await peer.expect(YIELD))[3], [['a', 'x'.repeat(most)]]);
  peer.send(INVOCATION, 2, 1, {}, [most + 1]);
  assert.equal((await peer.expect(ERROR))[4], TOO_LARGE);
});
