'use strict';
const assert = require('node:assert/strict');
const { test } = require('node:test');
const { CALL, ERROR, INVOCATION, REGISTER, RESULT, UNREGISTER, YIELD, setUp, until } = require('./router');

const LEASE = 'wamp.service.lease';
const RELEASE = 'wamp.service.release';

async function grant(peer, term = 1, release = false) {
  peer.send(RESULT, (await peer.expect(CALL, LEASE))[1], {}, [{ held: true, term, release, duration: 600_000 }]);
}

/** Starts a service with jobs, grants the lease, and waits for the first job. leases has an entry for each start. */
async function hold(t, ...jobs) {
  const fixture = await setUp(t);
  const leases = [];
  fixture.service.procedure('com.p', () => 1);
  for (const job of jobs) {
    fixture.service.job((lease) => {
      leases.push(lease);
      return job(lease);
    });
  }
  const peer = await fixture.join();
  await peer.acceptRegistration();
  await grant(peer);
  await until(() => leases.length > 0);
  return { ...fixture, peer, leases };
}

const steady = (lease) => lease.sleep();
const failing = () => Promise.reject(new Error('database is down'));

test('a stream waits until the router has read it', async (t) => {
  const { service, join } = await setUp(t);
  let produced = 0;
  service.procedure('com.p', function* () {
    for (; produced < 20; produced++) yield 'x'.repeat(1 << 19);
  });
  service.job(steady);
  const peer = await join();
  await peer.acceptRegistration();
  await grant(peer);
  const atPings = [];
  peer.socket.on('ping', (data) => data.toString() === 'read' && atPings.push(produced));
  peer.send(INVOCATION, 1, 1, { receive_progress: true });
  await until(() => produced === 20 && atPings.length === 10);
  assert.ok(atPings[0] < 10, `parts at each ping: ${atPings}`);
});

test('the log says when a switchover has taken the lease', async (t) => {
  const { peer, log } = await hold(t, steady);
  await grant(peer, 1, true);
  await peer.expect(CALL, LEASE);
  await peer.expect(CALL, RELEASE);
  assert.deepEqual(log.filter((line) => line.startsWith('lease')), ['lease acquired in term 1', 'lease of term 1 released']);
});

test('the lease is requested when everything is registered', async (t) => {
  const { service, join } = await setUp(t);
  service.procedure('com.p', () => 1);
  service.procedure('com.q', () => 2);
  service.job(steady);
  const peer = await join();
  await peer.acceptRegistration(1);
  peer.send(ERROR, REGISTER, (await peer.expect(REGISTER))[1], {}, 'wamp.error.unavailable');
  await peer.acceptRegistration(2);
  assert.deepEqual((await peer.expect(CALL, LEASE))[4], ['com.p']);
});

test('the lease is lost when the term changes', async (t) => {
  const { peer, leases, log } = await hold(t, steady);
  await grant(peer, 2);
  peer.send(RESULT, (await peer.expect(CALL, RELEASE))[1], {});
  assert.ok(leases[0].lost && leases[0].signal.aborted);
  assert.match(log.join(), /lease of term 1 lost; one possible cause .* blocks the event loop.* worker thread/);
  await grant(peer, 2);
  await until(() => leases.length === 2);
  assert.equal(leases[1].term, 2);
});

test('a failed job is retried while another keeps the lease', async (t) => {
  const { peer, leases, log } = await hold(t, failing, steady);
  await until(() => leases.length >= 3);
  await peer.expect(CALL, LEASE);
  assert.deepEqual(peer.inbox, []);
  assert.match(log.join(), /job .* failed.*database is down/);
});

test('a failed job releases the lease', async (t) => {
  const { peer } = await hold(t, failing);
  await peer.expect(CALL, LEASE);
  await peer.expect(CALL, RELEASE);
});

test('a job that ignores the loss of its lease never runs twice', async (t) => {
  let proceed = false;
  const { peer: first, leases, join } = await hold(t, () => until(() => proceed));
  first.socket.terminate();
  const peer = await join();
  await peer.acceptRegistration();
  peer.send(INVOCATION, 1, 1, {});
  await peer.expect(YIELD); // this fails if the service requests the lease first
  assert.ok(leases[0].lost);
  proceed = true;
  await peer.expect(CALL, LEASE);
});

test('stop renews until the job has returned, and releases before it unregisters', async (t) => {
  let proceed = false;
  const { service, peer, leases } = await hold(t, () => until(() => proceed));
  service.stop();
  await until(() => leases[0].finishing);
  await grant(peer);
  await peer.expect(CALL, LEASE);
  assert.ok(!leases[0].lost);
  proceed = true;
  peer.send(RESULT, (await peer.expect(CALL, RELEASE))[1], {});
  await peer.expect(UNREGISTER);
});

test('a standby stops without an answer to its request', async (t) => {
  const { service, join } = await setUp(t);
  service.procedure('com.p', () => 1);
  service.job(steady);
  const peer = await join();
  await peer.acceptRegistration();
  await peer.expect(CALL, LEASE);
  service.stop();
  peer.send(RESULT, (await peer.expect(CALL, RELEASE))[1], {});
  await peer.expect(UNREGISTER);
});

test('a refusal is logged once', async (t) => {
  const { service, join, log } = await setUp(t);
  service.procedure('com.p', () => 1);
  service.job(steady);
  const peer = await join();
  await peer.acceptRegistration();
  for (let i = 0; i < 2; i++) peer.send(ERROR, CALL, (await peer.expect(CALL, LEASE))[1], {}, 'wamp.error.no_such_procedure');
  await peer.expect(CALL, LEASE);
  assert.equal(log.filter((line) => line.includes('no lease')).length, 1);
});

test('a job without a declaration logs its manifest once', async (t) => {
  const { service, join, log } = await setUp(t);
  service.procedure('com.p', () => 1, { invoke: 'random' });
  service.procedure('com.other', () => 1);
  service.procedure('com.all.', () => 1, { match: 'prefix', invoke: 'random' });
  service.job(steady);
  const peer = await join();
  for (const registration of [1, 2, 3]) await peer.acceptRegistration(registration);
  for (let i = 0; i < 6; i++) peer.send(ERROR, CALL, (await peer.expect(CALL, LEASE))[1], {}, 'wamp.error.invalid_argument');
  await peer.expect(CALL, LEASE);
  const warnings = log.filter((line) => line.includes('kind: WampService'));
  assert.equal(warnings.length, 1);
  assert.match(warnings[0], /\n {2}realm: "realm1"\n {2}invoke: random /);
  assert.equal(warnings[0].split('  procedures:\n')[1], '  - {uri: "com.p", match: exact}\n  - {uri: "com.all.", match: prefix}');
});

test('a job whose undeclared procedure is refused logs its manifest once', async (t) => {
  const { service, join, log } = await setUp(t);
  service.procedure('com.p', () => 1);
  service.job(steady);
  const peer = await join();
  for (let i = 0; i < 3; i++) {
    peer.send(ERROR, REGISTER, (await peer.expect(REGISTER))[1], { x_no_lease: true }, 'wamp.error.procedure_already_exists');
  }
  const warnings = log.filter((line) => line.includes('kind: WampService'));
  assert.equal(warnings.length, 1);
  assert.match(warnings[0], /\n {2}invoke: first /);
});
