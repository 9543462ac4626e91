'use strict';
const assert = require('node:assert/strict');
const { test } = require('node:test');
const { Service } = require('..');
const { TestClient } = require('../testing');
const { ERROR, EVENT, INVOCATION, REGISTER, REGISTERED, SUBSCRIBE, SUBSCRIBED, YIELD, setUp, until } = require('./router');

/** Returns the request ids of the REGISTERs, which have no answer yet. */
async function connect(t, ...uris) {
  const { service, join } = await setUp(t);
  for (const uri of uris) service.procedure(uri, () => service.active);
  assert.equal(service.active, false);
  const peer = await join({ x_reports_activity: true });
  const requests = [];
  for (const uri of uris) {
    const [, request, options] = await peer.expect(REGISTER, uri);
    assert.deepEqual(options, { x_invoke_as_declared: true, x_report_activity: true });
    requests.push(request);
  }
  return { service, peer, requests };
}

const notice = (procedure, state) => [EVENT, 2 ** 53, 1, { topic: 'wamp.session.on_activity', procedure, match: 'exact', state }];

test('the first read of active is true, and active follows the router', async (t) => {
  const { service, peer, requests } = await connect(t, 'com.p');
  peer.sendTogether(notice('com.p', 'active'), [REGISTERED, requests[0], 1], [INVOCATION, 1, 1, {}]);
  assert.deepEqual((await peer.expect(YIELD))[3], [true]);
  for (const state of ['standby', 'active', 'unregistered', 'active']) {
    peer.send(...notice('com.p', state));
    await service.waitActive(state === 'active');
  }
  peer.socket.terminate();
  await service.waitActive(false);
});

test('events wait for the election, and a change of active waits for earlier events', async (t) => {
  const { service, join } = await setUp(t);
  const seen = [];
  service.procedure('com.p', () => {});
  service.subscribe('com.t', async () => {
    await new Promise(setImmediate);
    seen.push(service.active);
  });
  const peer = await join({ x_reports_activity: true });
  await until(() => peer.inbox.length === 2);
  const requests = new Map(peer.inbox.splice(0));
  const event = [EVENT, 5, 1, {}];
  peer.sendTogether([SUBSCRIBED, requests.get(SUBSCRIBE), 5], event);
  peer.sendTogether(notice('com.p', 'active'), [REGISTERED, requests.get(REGISTER), 1], event, notice('com.p', 'standby'), event);
  await until(() => seen.length === 3);
  assert.deepEqual(seen, [true, true, false]);
});

test('the first procedure that may have an election decides', async (t) => {
  const { service, peer, requests } = await connect(t, 'com.plain', 'com.forbidden', 'com.refused', 'com.p');
  peer.send(REGISTERED, requests[0], 1);
  peer.send(ERROR, REGISTER, requests[1], { x_no_lease: true }, 'wamp.error.not_authorized');
  peer.send(ERROR, REGISTER, requests[2], {}, 'wamp.error.procedure_already_exists');
  peer.sendTogether(notice('com.p', 'active'), [REGISTERED, requests[3], 2]);
  await peer.expect(REGISTER, 'com.forbidden');
  assert.equal(service.active, false);
  await peer.acceptRegistration(3);
  await service.waitActive();
});

test('without an election, the error says what to declare', async (t) => {
  const { service, peer, requests } = await connect(t, 'com.p');
  peer.send(REGISTERED, requests[0], 1);
  await assert.rejects(service.waitActive(), /declare a procedure of this Service in a WampService/);
  assert.throws(() => service.active, /needs an election/);
});

test('a router without notices is an error', async (t) => {
  const { service, join } = await setUp(t);
  service.procedure('com.p', () => {});
  const failed = assert.rejects(service.waitActive(), /0\.16\.0 or later/);
  const peer = await join();
  assert.deepEqual((await peer.expect(REGISTER))[2], { x_invoke_as_declared: true });
  await failed;
});

test('a stop ends the wait', async (t) => {
  const { service, peer } = await connect(t, 'com.p');
  const failed = assert.rejects(service.waitActive(), { error: 'wamp.error.canceled' });
  peer.socket.terminate();
  await service.stop();
  await failed;
});

test('the test client sets active', async (t) => {
  const service = new Service();
  service.procedure('com.p', () => service.active);
  const client = new TestClient(service);
  t.after(() => client.close());
  assert.equal(await client.call('com.p'), true);
  const waiting = service.waitActive(false);
  client.active = false;
  assert.equal(service.active, false);
  await waiting;
});
