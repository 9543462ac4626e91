'use strict';
const assert = require('node:assert/strict');
const { test } = require('node:test');
const { setFlagsFromString } = require('node:v8');
const { runInNewContext } = require('node:vm');
const { WebSocket } = require('ws');
const { Backlog } = require('../lib/backlog');
const { json } = require('../lib/json');
const { CALL, CANCEL, EVENT, INVOCATION, RESULT, SUBSCRIBE, SUBSCRIBED, YIELD, setUp, until } = require('./router');

const PART = 'x'.repeat(1 << 20);
const PARTS = 70; // more than the 64 MiB that a queue holds
const options = { silenceTimeout: 600_000 };

/** Opens a stream, sends all its partial results at once, and reads the first one. */
async function flood(service, peer) {
  const items = service.stream('com.p');
  const first = items.next();
  const [, request] = await peer.expect(CALL);
  for (let i = 0; i < PARTS; i++) peer.send(RESULT, request, { progress: true }, [PART]);
  peer.send(RESULT, request, {});
  await first;
  return items;
}

test('a slow reader slows a session without other work', async (t) => {
  const { service, join } = await setUp(t, options);
  const pause = t.mock.method(WebSocket.prototype, 'pause');
  const items = await flood(service, await join());
  await until(() => pause.mock.callCount() > 0);
  let read = 1;
  for await (const item of items) read += item.length / PART.length;
  assert.equal(read, PARTS);
});

test('a slow reader loses its stream, and not the session of a callee', async (t) => {
  const { service, join } = await setUp(t, options);
  service.procedure('com.own', () => 1);
  const peer = await join();
  await peer.acceptRegistration();
  const items = await flood(service, peer);
  peer.send(INVOCATION, 1, 1, {});
  await peer.expect(CANCEL);
  await peer.expect(YIELD);
  await assert.rejects(async () => {
    for await (const item of items) assert.equal(item.length, PART.length);
  }, /canceled: the reader of com.p is 64 MiB behind/);
});

test('dropped events are one gap, and are counted', async (t) => {
  const { service, join, log } = await setUp(t, options);
  const got = [];
  let proceed = false;
  service.subscribe('com.t', async ([number]) => {
    await until(() => proceed);
    got.push(number);
  }, { resume: true, onGap: () => got.push('gap') });
  const peer = await join();
  peer.send(SUBSCRIBED, (await peer.expect(SUBSCRIBE))[1], 5);
  for (let i = 0; i < PARTS; i++) peer.send(EVENT, 5, 1, {}, [i, PART]);
  const call = service.call('com.p', [], { timeout: null });
  peer.send(RESULT, (await peer.expect(CALL))[1], {});
  await call; // the result follows the events, so they have all arrived
  proceed = true;
  await until(() => got.includes('gap'));
  peer.send(EVENT, 5, 1, {}, [PARTS]);
  await until(() => got.includes(PARTS));
  const kept = got.indexOf('gap');
  assert.deepEqual(got, [...Array(kept).keys(), 'gap', PARTS]);
  assert.ok(log.includes(`dropped ${PARTS - kept} events of com.t`), log.join());
});

test('maxBacklog raises the limit', async (t) => {
  const { service, join } = await setUp(t, { ...options, maxBacklog: 80 << 20 });
  service.procedure('com.own', () => 1);
  const peer = await join();
  await peer.acceptRegistration();
  const items = await flood(service, peer);
  peer.send(INVOCATION, 1, 1, {});
  await peer.expect(YIELD); // all parts have arrived, and none has canceled the call
  let read = 1;
  for await (const item of items) read += item.length / PART.length;
  assert.equal(read, PARTS);
});

test('a full backlog takes less than twice its limit, however small the values in its messages are', () => {
  setFlagsFromString('--expose-gc');
  const collect = runInNewContext('gc');
  const limit = 4 << 20;
  const backlog = new Backlog(limit, json);
  collect();
  const before = process.memoryUsage().heapUsed;
  while (!backlog.full) {
    const text = JSON.stringify(Array(1000).fill({}));
    backlog.push(null, text, JSON.parse(text));
  }
  collect();
  assert.ok(process.memoryUsage().heapUsed - before < 2 * limit);
  while (backlog.length > 0) assert.equal(backlog.pop().message.length, 1000);
});
