// Tests how a missing token or permission is reported to a program, and how a program logs out.
'use strict';
const assert = require('node:assert/strict');
const { test } = require('node:test');
const { AUTHENTICATE, CALL, CHALLENGE, ERROR, GOODBYE, REGISTER, RESULT, SUBSCRIBE, setUp, until } = require('./router');

const DENIED = 'wamp.error.not_authorized';

for (const [name, missing, state] of [
  ['null', () => null, 'refused'],
  ['undefined', () => undefined, 'refused'],
  ['an error', () => Promise.reject(new Error('still loading')), 'connecting'],
]) {
  test(`with ${name} for a token, the state is ${state}, and a later token is used`, async (t) => {
    let token = missing;
    const { service, accept } = await setUp(t, { token: () => token() });
    service.start();
    (await accept()).send(CHALLENGE, 'ticket', {});
    const peer = await accept();
    assert.equal(service.state, state);
    token = () => 'sesame';
    peer.send(CHALLENGE, 'ticket', {});
    assert.equal((await peer.expect(AUTHENTICATE))[1], 'sesame');
  });
}

test('a refused subscription is reported once, and retried', async (t) => {
  const { service, join, log } = await setUp(t);
  const told = [];
  service.subscribe('com.t', () => {}, { onRefused: () => Promise.reject(new Error('bug')) });
  service.subscribe('com.t', () => {}, { onRefused: (error) => told.push(error.error) });
  let peer = await join();
  const refuse = async (uri) => peer.send(ERROR, SUBSCRIBE, (await peer.expect(SUBSCRIBE))[1], {}, uri);
  const ready = service.ready().then(() => told.push('ready'));
  for (const uri of ['wamp.error.unavailable', DENIED, DENIED]) await refuse(uri);
  await peer.acceptSubscription(1);
  await ready;
  assert.deepEqual(told, [DENIED, 'ready']);
  assert.match(log.join(), /onRefused of com.t failed/);

  peer.socket.terminate();
  peer = await join();
  await refuse(DENIED);
  await until(() => told.length === 3);
});

test('a job names the procedure that it waits for', async (t) => {
  const { service, join, log } = await setUp(t);
  service.procedure('com.p', () => {});
  service.job(() => {});
  const peer = await join();
  for (let i = 0; i < 3; i++) peer.send(ERROR, REGISTER, (await peer.expect(REGISTER))[1], {}, DENIED);
  assert.equal(log.filter((line) => line === 'no job runs until com.p is registered').length, 1);
});

for (const restarted of [false, true]) {
  test(`only a stop with a timeout ends a stream${restarted ? ' of an earlier start' : ''}`, async (t) => {
    const { service, join } = await setUp(t);
    const peer = await join();
    const stream = service.stream('com.feed');
    const first = stream.next();
    const [, request] = await peer.expect(CALL);
    await assert.rejects(service.stop({ timeout: -1 }), /timeout: -1 is not/);
    const patient = service.stop('SIGTERM');
    peer.send(RESULT, request, { progress: true }, [1]);
    assert.equal((await first).value, 1);
    assert.deepEqual(peer.inbox, []);

    if (restarted) service.start();
    const stopped = service.stop({ timeout: 0 });
    await peer.expect(GOODBYE);
    peer.send(GOODBYE, {}, 'wamp.close.goodbye_and_out');
    await assert.rejects(stream.next(), { error: 'wamp.error.session_lost' });
    await Promise.all([patient, stopped]);
  });
}
