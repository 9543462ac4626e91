// Tests how the package uses the features and limits that a router announces in WELCOME.
'use strict';
const assert = require('node:assert/strict');
const { test } = require('node:test');
const { CALL, ERROR, GOODBYE, INVOCATION, PUBLISH, PUBLISHED, REGISTER, RESULT, UNREGISTER, YIELD, setUp, until } = require('./router');

const timeout = 600_000;
const GRANT = { held: true, term: 1, release: false, duration: timeout };

test('the announced size limit fails only the large answer', async (t) => {
  const { service, join } = await setUp(t);
  service.procedure('com.p', ([size]) => 'é'.repeat(size));
  const peer = await join({ x_max_message_size: 1000 });
  await peer.acceptRegistration();
  peer.send(INVOCATION, 1, 1, {}, [500]);
  assert.equal((await peer.expect(ERROR))[4], 'wamp.error.payload_size_exceeded');
  peer.send(INVOCATION, 2, 1, {}, [450]);
  await peer.expect(YIELD);
});

test('publications that a drain has held are repeated in order', async (t) => {
  const { service, join } = await setUp(t);
  let peer = await join({ x_drains_publications: true });
  const publishing = [0, 1, 2].map((i) => service.publish('com.t', [i]));
  await until(() => peer.inbox.length === 3);
  peer.send(GOODBYE, {}, 'wamp.close.drained');
  await until(() => !service.session);
  publishing.push(service.publish('com.t', [3]));
  peer = await join();
  for (let i = 0; i < 4; i++) {
    const publish = await peer.expect(PUBLISH);
    assert.deepEqual(publish[4], [i]);
    peer.send(PUBLISHED, publish[1], 1);
  }
  await Promise.all(publishing);
  assert.deepEqual(peer.inbox, []);
});

test('requests behind the last executed one are repeated', async (t) => {
  const { service, join } = await setUp(t);
  let peer = await join();
  await service.ready();
  const lost = assert.rejects(service.call('com.lost', [], { timeout }), { notExecuted: false });
  const held = Promise.all([service.call('com.held', [], { timeout }), service.publish('com.t')]);
  await until(() => peer.inbox.length === 3);
  peer.send(GOODBYE, { x_last_request: peer.inbox[0][1] }, 'wamp.close.system_shutdown');
  await lost;
  peer = await join();
  await until(() => peer.inbox.length === 2);
  for (const [type, id, , uri] of peer.inbox) peer.send(...(type === CALL ? [RESULT, id, {}, [uri]] : [PUBLISHED, id, 1]));
  assert.deepEqual(await held, ['com.held', undefined]);
});

for (const marks of [true, false]) {
  test(`a marked timeout is not repeated, and counts only if announced (${marks})`, async (t) => {
    const { service, join } = await setUp(t);
    const peer = await join({ x_marks_timeouts: marks });
    const call = service.call('com.p', [], { timeout });
    peer.send(ERROR, CALL, (await peer.expect(CALL))[1], {}, 'wamp.error.timeout', [], { refused_by_router: true });
    await assert.rejects(call, { error: 'wamp.error.timeout', notExecuted: marks });
  });
}

test('a job runs under the first procedure with a lease', async (t) => {
  const { service, join, log } = await setUp(t);
  let term;
  for (const uri of ['com.taken', 'com.unlisted', 'com.listed']) service.procedure(uri, () => {});
  service.job((lease) => {
    term = lease.term;
    return lease.sleep();
  });
  const peer = await join();
  peer.send(ERROR, REGISTER, (await peer.expect(REGISTER))[1], { x_no_lease: true }, 'wamp.error.procedure_already_exists');
  await peer.acceptRegistration(1);
  await peer.acceptRegistration(2);
  // Look only at calls, because the service also keeps retrying the refused registration.
  const requests = () => peer.inbox.filter(([type]) => type === CALL);
  await until(() => requests().length === 1);
  peer.send(ERROR, CALL, requests()[0][1], {}, 'wamp.error.invalid_argument');
  await until(() => requests().length === 2);
  assert.deepEqual(requests().map((request) => request[4]), [['com.unlisted'], ['com.listed']]);
  peer.send(RESULT, requests()[1][1], {}, [GRANT]);
  await until(() => term === 1);
  assert.doesNotMatch(log.join(), /no lease|no job runs/);
});

for (const refused of ['registration', 'lease']) {
  test(`a job waits for a procedure that may have a lease, whose ${refused} is refused`, async (t) => {
    const { service, join } = await setUp(t);
    for (const uri of ['com.ledger', 'com.search']) service.procedure(uri, () => {});
    service.job((lease) => lease.sleep());
    const peer = await join();
    if (refused === 'lease') await peer.acceptRegistration(1);
    else peer.send(ERROR, REGISTER, (await peer.expect(REGISTER))[1], {}, 'wamp.error.procedure_already_exists');
    await peer.acceptRegistration(2);
    if (refused === 'lease') peer.send(ERROR, CALL, (await peer.expect(CALL))[1], {}, 'wamp.error.no_such_registration');
    else await peer.acceptRegistration(1); // this fails if the service requests a lease first
    assert.deepEqual((await peer.expect(CALL, 'wamp.service.lease'))[4], ['com.ledger']);
  });
}

test('stop ends the job, and serves until it has handed over', async (t) => {
  const { service, join } = await setUp(t);
  service.procedure('com.p', () => service.call('com.p'));
  service.job((lease) => lease.sleep());
  const peer = await join({ roles: { dealer: { features: { service_leave: true } } } });
  await peer.acceptRegistration();
  peer.send(RESULT, (await peer.expect(CALL, 'wamp.service.lease'))[1], {}, [GRANT]);
  await peer.expect(CALL, 'wamp.service.lease');
  service.stop();
  peer.send(RESULT, (await peer.expect(CALL, 'wamp.service.release'))[1], {});
  const leave = await peer.expect(CALL, 'wamp.service.leave');
  assert.deepEqual(leave[2], {});
  peer.send(INVOCATION, 1, 1, {});
  peer.send(RESULT, (await peer.expect(CALL, 'com.p'))[1], {}, [7]);
  assert.deepEqual((await peer.expect(YIELD))[3], [7]);
  peer.send(ERROR, CALL, leave[1], {}, 'wamp.error.unavailable');
  await peer.expect(UNREGISTER);
});
