'use strict';
const assert = require('node:assert/strict');
const { test } = require('node:test');
const { WebSocket } = require('ws');
const { Result } = require('..');
const { ABORT, CALL, CANCEL, ERROR, GOODBYE, PUBLISH, PUBLISHED, RESULT, setUp, until } = require('./router');

const UNAVAILABLE = 'wamp.error.unavailable';
const MARK = { refused_by_router: true };
const timeout = 600_000;

for (const [marks, uri, kwargs, idempotent, repeated] of [
  [true, UNAVAILABLE, MARK, false, true],
  [true, UNAVAILABLE, {}, false, false],
  [true, UNAVAILABLE, {}, true, false],
  [false, UNAVAILABLE, MARK, false, false],
  [false, UNAVAILABLE, {}, true, true],
  [true, 'com.own', MARK, true, false],
  [true, 'wamp.error.canceled', {}, false, false],
  [true, 'wamp.error.canceled', {}, true, true],
  [true, 'wamp.error.timeout', {}, true, false],
  [true, 'wamp.error.session_lost', {}, true, false],
  [true, 'wamp.close.drained', {}, true, false],
]) {
  test(`${uri} ${JSON.stringify({ marks, kwargs, idempotent, repeated })}`, async (t) => {
    const { service, join } = await setUp(t);
    const peer = await join({ x_marks_refusals: marks });
    const call = service.call('com.p', [], { idempotent, timeout });
    const first = await peer.expect(CALL);
    peer.send(ERROR, CALL, first[1], {}, uri, ['text'], kwargs);
    if (!repeated) return assert.rejects(call, { error: uri, notExecuted: false });
    const second = await peer.expect(CALL);
    assert.equal(second[2].transaction_hash, first[2].transaction_hash);
    peer.send(RESULT, second[1], {}, [7]);
    assert.equal(await call, 7);
  });
}

test('the default timeout outlasts the failover of a frozen callee', async (t) => {
  const { service, join } = await setUp(t);
  const peer = await join();
  const call = service.call('com.p');
  const [, request, options] = await peer.expect(CALL);
  assert.ok(options.timeout > 20_000 && options.timeout <= 30_000, `the timeout is ${options.timeout}`);
  peer.send(RESULT, request, {});
  await call;
});

test('an open call is repeated only after a drain', async (t) => {
  const { service, join } = await setUp(t);
  let peer = await join();
  const call = service.call('com.p', [], { timeout });
  await peer.expect(CALL);
  peer.send(GOODBYE, {}, 'wamp.close.drained');
  peer = await join();
  await peer.expect(CALL);
  peer.send(GOODBYE, {}, 'wamp.close.system_shutdown');
  await assert.rejects(call, { error: 'wamp.error.session_lost', notExecuted: false });
});

test('answers that arrive with GOODBYE are delivered', async (t) => {
  const { service, join } = await setUp(t);
  const peer = await join();
  const calls = [service.call('com.p', [], { timeout }), service.call('com.p', [], { timeout }).catch((error) => error.error)];
  const [first, second] = [await peer.expect(CALL), await peer.expect(CALL)];
  peer.sendTogether([RESULT, first[1], {}, [7]], [ERROR, CALL, second[1], {}, 'com.own'], [GOODBYE, {}, 'wamp.close.drained']);
  assert.deepEqual(await Promise.all(calls), [7, 'com.own']);
});

test('a refusal after a lost attempt is not reported as not executed', async (t) => {
  const { service, join } = await setUp(t);
  const peer = await join();
  await service.ready();
  let failure;
  service.call('com.p', [], { idempotent: true, timeout: 1000 }).catch((error) => (failure = error));
  for (let uri = 'wamp.error.canceled'; !failure; uri = UNAVAILABLE) {
    await until(() => failure || peer.inbox.length > 0);
    if (!failure) peer.send(ERROR, CALL, peer.inbox.shift()[1], {}, uri, [], MARK);
  }
  assert.equal(failure.notExecuted, false);
});

for (const [unit, most] of [['s', 600], ['ms', 600_000]]) {
  test(`the timeout is sent in ${unit}`, async (t) => {
    const { service, join } = await setUp(t);
    const peer = await join({ x_timeout_unit: unit });
    service.call('com.p', [], { timeout }).catch(() => {});
    const sent = (await peer.expect(CALL))[2].timeout;
    assert.ok(sent > most / 2 && sent <= most, `${sent}`);
  });
}

test('a late result after a timeout is ignored', async (t) => {
  const { service, join } = await setUp(t);
  const peer = await join();
  await service.ready();
  await assert.rejects(service.call('com.p', [], { timeout: 10 }), { error: 'wamp.error.timeout' });
  const late = await peer.expect(CALL);
  assert.equal((await peer.expect(CANCEL))[1], late[1]);
  peer.send(RESULT, late[1], {}, [1]);
  const call = service.call('com.p', [Buffer.of(1)], { timeout });
  const sent = await peer.expect(CALL);
  assert.deepEqual(sent[4], ['\0AQ==']);
  peer.send(RESULT, sent[1], {}, sent[4], { a: 1 });
  assert.deepEqual(await call, new Result([Buffer.of(1)], { a: 1 }));
});

test('a stream is not repeated after its first item', async (t) => {
  const { service, join } = await setUp(t);
  const peer = await join();
  const items = service.stream('com.p', [], { idempotent: true });
  const first = items.next();
  const [, request] = await peer.expect(CALL);
  peer.sendTogether([RESULT, request, { progress: true }, [1]], [ERROR, CALL, request, {}, 'wamp.error.canceled']);
  assert.equal((await first).value, 1);
  await assert.rejects(items.next(), { error: 'wamp.error.canceled' });
});

test('leaving a stream cancels its call', async (t) => {
  const { service, join } = await setUp(t);
  const peer = await join();
  const items = service.stream('com.p');
  const first = items.next();
  peer.send(RESULT, (await peer.expect(CALL))[1], { progress: true }, [1]);
  await first;
  await items.return();
  await peer.expect(CANCEL);
});

test('a refused publication rejects', async (t) => {
  const { service, join } = await setUp(t);
  const peer = await join();
  await service.ready();
  const publishing = service.publish('com.t');
  peer.send(ERROR, PUBLISH, (await peer.expect(PUBLISH))[1], {}, 'wamp.error.not_authorized');
  await assert.rejects(publishing, { error: 'wamp.error.not_authorized' });
});

test('a publication that is open at a drain may have been delivered', async (t) => {
  const { service, join } = await setUp(t);
  const peer = await join();
  const publishing = service.publish('com.t');
  await peer.expect(PUBLISH);
  peer.send(GOODBYE, {}, 'wamp.close.drained');
  await assert.rejects(publishing, { error: 'wamp.error.session_lost', notExecuted: false });
});

test('a publication on a closing connection waits for the next session', async (t) => {
  const { service, join } = await setUp(t);
  const first = await join();
  await service.ready();
  const closing = t.mock.getter(WebSocket.prototype, 'readyState', () => WebSocket.CLOSING);
  const publishing = service.publish('com.t');
  closing.mock.restore();
  first.socket.terminate();
  const peer = await join();
  peer.send(PUBLISHED, (await peer.expect(PUBLISH))[1], 1);
  await publishing;
});

test('ABORT ends the session with its reason', async (t) => {
  const { service, join } = await setUp(t);
  const peer = await join();
  const call = service.call('com.p', [], { timeout });
  await peer.expect(CALL);
  peer.send(ABORT, { message: 'limit is 1024' }, 'wamp.error.protocol_violation');
  await assert.rejects(call, /wamp.error.protocol_violation: limit is 1024/);
});

test('mistakes are reported, and nothing is sent', async (t) => {
  const { service, join } = await setUp(t);
  await assert.rejects(service.call('com.p'), /not started/);
  const peer = await join();
  await service.ready();
  await assert.rejects(service.call('com.p', 'world'), /must be an array/);
  await assert.rejects(service.call('com.p', [], { amount: 1 }), /"amount" is not one of/);
  await assert.rejects(service.call('com.p', [NaN]), { name: 'TypeError', message: /args\[0\]: NaN/ });
  await assert.rejects(service.call('com.p', [], { transactionHash: 7 }), /transactionHash: 7/);
  const large = 'é'.repeat(8 << 20);
  const tooLarge = { error: 'wamp.error.payload_size_exceeded', notExecuted: true };
  await assert.rejects(service.call('com.p', [large], { timeout }), tooLarge);
  await assert.rejects(service.publish('com.t', [large]), tooLarge);
  service.call('com.q').catch(() => {});
  await peer.expect(CALL, 'com.q');
});

test('a call without a connection was not executed', async (t) => {
  const { service } = await setUp(t);
  service.start();
  await assert.rejects(service.call('com.p', [], { timeout: 10 }), { error: 'wamp.error.not_connected', notExecuted: true });
});
