// Tests calls that are addressed to one worker or to all workers.
'use strict';
const assert = require('node:assert/strict');
const { getEventListeners } = require('node:events');
const { test } = require('node:test');
const { setTimeout: sleep } = require('node:timers/promises');
const { ApplicationError, Service, callAll } = require('..');
const { TestClient } = require('../testing');
const { CALL, CANCEL, ERROR, GOODBYE, RESULT, setUp } = require('./router');

const FIND = 'wamp.registration.find_callees';
const ABLE = { x_addressed_calls: true };
const WORKERS = [{ session: 11, instance: 'a' }, { session: 12, instance: '' }];
const timeout = 600_000;

test('an instance name is resolved to a session, and a refused call is not retried', async (t) => {
  const { service, join } = await setUp(t);
  const peer = await join(ABLE);
  const call = service.call('com.p', [], { instance: 'a', idempotent: true, timeout });
  const find = await peer.expect(CALL, FIND);
  assert.deepEqual(find.slice(4), [['com.p'], { instance: 'a' }]);
  peer.send(RESULT, find[1], {}, [WORKERS.slice(0, 1)]);
  const [, request, options] = await peer.expect(CALL, 'com.p');
  assert.equal(options.x_callee, 11);
  peer.send(ERROR, CALL, request, {}, 'wamp.error.no_available_callee', [], { refused_by_router: true });
  await assert.rejects(call, { error: 'wamp.error.no_available_callee', notExecuted: true });
});

test('a router without the ability gets no addressed call, also after a reconnect', async (t) => {
  const { service, join, welcome } = await setUp(t);
  const peer = await join(ABLE);
  const error = 'wamp.error.feature_not_supported';
  const call = assert.rejects(service.call('com.p', [], { instance: 'a', idempotent: true, timeout }), { error, notExecuted: false });
  await peer.answer(FIND, WORKERS.slice(0, 1));
  await peer.expect(CALL, 'com.p');
  peer.socket.terminate();
  const older = await welcome();
  await call;
  await assert.rejects(service.call('com.p', [], { instance: 'a' }), { error, notExecuted: true });
  await assert.rejects(callAll(service, 'com.p'), { error, notExecuted: true });
  assert.deepEqual(older.inbox, []);
});

test('the calls of callAll have their own transaction hashes, and end together', async (t) => {
  const { service, join } = await setUp(t);
  const peer = await join(ABLE);
  const controller = new AbortController();
  const call = callAll(service, 'com.p', [], { transactionHash: 'h', timeout, signal: controller.signal });
  await sleep(50);
  await peer.answer(FIND, WORKERS);
  const parts = [await peer.expect(CALL, 'com.p'), await peer.expect(CALL, 'com.p')];
  assert.deepEqual(parts.map(([, , options]) => [options.x_callee, options.transaction_hash]), [[11, 'h.11'], [12, 'h.12']]);
  assert.ok(parts[0][2].timeout < timeout - 40, 'the time of the list counts');
  assert.equal(getEventListeners(controller.signal, 'abort').length, 1);
  controller.abort();
  await assert.rejects(call, { name: 'AbortError' });
  for (const [, request] of parts) assert.equal((await peer.expect(CANCEL))[1], request);
});

test('a stop lets an open callAll finish', async (t) => {
  const { service, join } = await setUp(t);
  const peer = await join(ABLE);
  await service.ready();
  const call = callAll(service, 'com.p', [], { timeout });
  const [, request] = await peer.expect(CALL, FIND);
  service.stop();
  await sleep(0); // a service without handlers refuses new requests from here on
  await assert.rejects(callAll(service, 'com.late'), /the service has stopped/);
  peer.send(RESULT, request, {}, [WORKERS]);
  for (const { session } of WORKERS) await peer.answer('com.p', session);
  assert.deepEqual(await call, WORKERS.map((worker) => ({ ...worker, result: worker.session })));
  await peer.expect(GOODBYE);
});

test('callAll checks and encodes its arguments once, before it lists the workers', async (t) => {
  const { service, join } = await setUp(t);
  const peer = await join(ABLE);
  await assert.rejects(callAll(service, 'com.mistyped', [], { idempotnet: true }), TypeError);
  await assert.rejects(callAll(service, 'com.mistyped', [], { routingKey: 1.5 }), TypeError);
  const args = [{ version: 1 }];
  const kwargs = { force: true };
  const call = callAll(service, 'com.p', args, { kwargs, timeout, routingKey: 'k', discloseMe: true });
  args[0].version = 2;
  kwargs.force = false;
  assert.deepEqual(await peer.answer(FIND, WORKERS), ['com.p']);
  for (const { session } of WORKERS) {
    const [, request, options, , ...payload] = await peer.expect(CALL, 'com.p');
    assert.deepEqual([options.x_callee, options.rkey, options.disclose_me], [session, 'k', true]);
    assert.deepEqual(payload, [[{ version: 1 }], { force: true }]);
    peer.send(RESULT, request, {});
  }
  await call;
});

test('a transaction hash must leave room for the longest session ID', async (t) => {
  const { service, join } = await setUp(t);
  const peer = await join(ABLE);
  for (const transactionHash of ['h'.repeat(240), 'é'.repeat(120)]) {
    await assert.rejects(callAll(service, 'com.p', [], { transactionHash }), /has 240 bytes: callAll takes at most 239/);
  }
  const call = callAll(service, 'com.p', [], { transactionHash: 'h'.repeat(239), timeout });
  await peer.answer(FIND, [{ session: Number.MAX_SAFE_INTEGER, instance: 'a' }]);
  const [, request, options] = await peer.expect(CALL, 'com.p');
  assert.equal(options.transaction_hash.length, 256);
  peer.send(RESULT, request, {});
  await call;
});

test('leaving a stream cancels the search for its instance', async (t) => {
  const { service, join } = await setUp(t);
  const peer = await join(ABLE);
  const stream = service.stream('com.p', [], { instance: 'a' });
  const first = stream.next();
  const [, request] = await peer.expect(CALL, FIND);
  await stream.return();
  assert.equal((await first).done, true);
  assert.equal((await peer.expect(CANCEL))[1], request);
});

test('bad instances are refused', async (t) => {
  const { service } = await setUp(t);
  for (const instance of ['', 3, null]) await assert.rejects(service.call('com.p', [], { instance }), TypeError);
  await assert.rejects(callAll(service, 'com.p', [], { instance: 'a' }), TypeError);
  await assert.rejects(callAll({ call: async () => [] }, 'com.p'), TypeError);
});

test('overriding call does not remove the target from the calls of callAll', async (t) => {
  const { service, join } = await setUp(t);
  const peer = await join(ABLE);
  const plain = service.call.bind(service);
  service.call = (uri, args) => plain(uri, args);
  const call = callAll(service, 'com.p');
  await peer.answer(FIND, WORKERS.slice(0, 1));
  const [, request, options] = await peer.expect(CALL, 'com.p');
  assert.equal(options.x_callee, 11);
  peer.send(RESULT, request, {}, [5]);
  assert.deepEqual(await call, [{ instance: 'a', session: 11, result: 5 }]);
});

test('with a TestClient, the service is the only worker, and stand-ins have instance names', async (t) => {
  const service = new Service({ instance: 'own' });
  service.procedure('com.own', () => 1);
  const client = new TestClient(service);
  t.after(() => client.close());
  assert.deepEqual(await callAll(client, 'com.own'), [{ instance: 'own', session: 1, result: 1 }]);
  assert.equal(await client.call('com.own', [], { instance: 'own' }), 1);
  client.standIn('com.pool', () => 'replaced', { instance: 'a' });
  client.standIn('com.pool', () => 'A', { instance: 'a' });
  client.standIn('com.pool', () => Promise.reject(new ApplicationError('com.broken')), { instance: 'b' });
  const outcomes = await callAll(service, 'com.pool');
  assert.deepEqual(outcomes.map((o) => [o.instance, o.result, o.error?.error]), [['a', 'A', undefined], ['b', undefined, 'com.broken']]);
  assert.equal(await service.call('com.pool', [], { instance: 'a' }), 'A');
  await assert.rejects(client.call('com.own', [], { instance: 'a' }), { error: 'wamp.error.no_available_callee', notExecuted: true });
  await assert.rejects(callAll(service, 'com.nobody'), { error: 'wamp.error.no_such_procedure', notExecuted: true });
});
