// Tests what a subscription without the option resume gets after a reconnect, and the calls that are sent behind subscriptions.
'use strict';
const assert = require('node:assert/strict');
const { test } = require('node:test');
const { setTimeout: sleep } = require('node:timers/promises');
const { CALL, GOODBYE, SUBSCRIBE, SUBSCRIBED, UNSUBSCRIBE, UNSUBSCRIBED, setUp, until } = require('./router');

for (const options of [{}, { resume: null }]) {
  test(`a subscription with ${JSON.stringify(options)} resumes`, async (t) => {
    const { service, join } = await setUp(t);
    const got = [];
    service.subscribe('com.t', ([name]) => got.push(name), { ...options, onGap: () => got.push('gap') });
    const sent = [];
    for (const [name, position] of [['a', '1'], ['b', '2']]) {
      const peer = await join();
      sent.push(await peer.acceptSubscription(5, [{ _position: position }, name]));
      await until(() => got.includes(name));
      peer.socket.terminate();
    }
    assert.deepEqual(sent.map((each) => each._position), ['', '1']);
    assert.deepEqual(got, ['a', 'b']);
    assert.match(sent[0]._subscriber, /^[0-9a-f]{32}$/);
    assert.equal(sent[1]._subscriber, sent[0]._subscriber);
  });
}

test("an event's position is not among its details", async (t) => {
  const { service, join } = await setUp(t);
  const got = [];
  service.subscribe('com.t', (_args, _kwargs, { position, details }) => got.push(position, details));
  await (await join()).acceptSubscription(5, [{ _position: '1', _request_id: 'r' }, 'a']);
  await until(() => got.length > 0);
  assert.deepEqual(got, ['1', { _request_id: 'r' }]);
});

test('an event of a topic without a history has no position', async (t) => {
  const { service, join } = await setUp(t);
  const got = [];
  service.subscribe('com.t', (_args, _kwargs, event) => got.push(event.position));
  const peer = await join();
  await peer.acceptSubscription(5, [{}], [{ _position: 'a' }]);
  await until(() => got.length === 2);
  assert.deepEqual(got, [undefined, 'a']);
});

test('one line logs the topics without a history, except those with resume: false', async (t) => {
  const { service, join, log } = await setUp(t);
  service.subscribe('com.never', () => {}, { resume: false });
  for (let i = 0; i < 12; i++) service.subscribe(`com.t${i}`, () => {});
  for (const session of [1, 2]) {
    const peer = await join();
    assert.deepEqual(await peer.acceptSubscription(100), { match: 'exact' });
    for (let i = 0; i < 12; i++) await peer.acceptSubscription(i + 1);
    await until(() => log.filter((line) => line.startsWith('ready')).length === session);
    peer.socket.terminate();
  }
  const gaps = log.filter((line) => line.includes('missing'));
  assert.equal(gaps.length, 1);
  assert.match(gaps[0], /^events of com.t0, .*, com.t9 and 2 more topics may be missing$/);
});

test('a handler that is added during an outage gets all retained events', async (t) => {
  const { service, join } = await setUp(t);
  const got = [];
  service.subscribe('com.t', () => got.push('first'));
  let peer = await join();
  await peer.acceptSubscription(5, [{ _position: '1' }]);
  await until(() => got.length === 1);
  peer.socket.terminate();
  await until(() => service.state === 'connecting');
  service.subscribe('com.t', ([name]) => got.push(name), { retained: true });
  peer = await join();
  assert.equal((await peer.acceptSubscription(5)).get_retained, undefined);
  assert.equal((await peer.acceptSubscription(5, [{ retained: true }, 'state'])).get_retained, true);
  await until(() => got.length === 2);
  assert.deepEqual(got, ['first', 'state']);
});

for (const [resume, all] of [[undefined, true], [true, undefined]]) {
  test(`with resume: ${resume}, a new session asks for ${all ? 'all' : 'only the missing'} retained events`, async (t) => {
    const { service, join } = await setUp(t);
    const got = [];
    service.subscribe('com.t', ([name]) => got.push(name), { retained: true, resume });
    const peer = await join();
    await peer.acceptSubscription(5, [{ _position: '1' }, 'a']);
    await until(() => got.length === 1);
    peer.socket.terminate();
    const options = await (await join()).acceptSubscription(5);
    assert.deepEqual([options._position, options.get_retained, options._all_retained], ['1', true, all]);
  });
}

test('by default, a new start gets no replay', async (t) => {
  const { service, join } = await setUp(t);
  const got = [];
  service.subscribe('com.t', ([name]) => got.push(name));
  const peer = await join();
  await peer.acceptSubscription(5, [{ _position: '1' }, 'a']);
  await until(() => got.length === 1);
  const stopped = service.stop();
  peer.send(UNSUBSCRIBED, (await peer.expect(UNSUBSCRIBE))[1]);
  await peer.expect(GOODBYE);
  peer.send(GOODBYE, {}, 'wamp.close.goodbye_and_out');
  await stopped;
  service.start();
  assert.equal((await (await join()).acceptSubscription(5))._position, '');
});

test("a call's timeout runs once the earlier subscriptions are answered", async (t) => {
  const { service, join } = await setUp(t);
  const peer = await join();
  await service.ready();
  service.subscribe('com.earlier', () => {});
  let error;
  service.call('com.p', [], { timeout: 20 }).catch((failure) => (error = failure.error));
  service.subscribe('com.later', () => {});
  const [, request] = await peer.expect(SUBSCRIBE, 'com.earlier');
  await peer.expect(CALL);
  await sleep(60);
  assert.equal(error, undefined);
  peer.send(SUBSCRIBED, request, 5);
  await until(() => error);
  assert.equal(error, 'wamp.error.timeout');
});
