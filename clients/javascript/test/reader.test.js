'use strict';
const assert = require('node:assert/strict');
const { test } = require('node:test');
const { ABORT, CALL, ERROR, EVENT, GOODBYE, RESULT, SUBSCRIBE, UNSUBSCRIBE, setUp, until } = require('./router');

const GRANT = { held: true, term: 1, release: false, duration: 600_000 };

/** Starts a job that reads com.t. Returns the peers of the service and of the reader, and the items read. */
async function read(t, resume, step = () => {}) {
  const fixture = await setUp(t, { instance: 'one' });
  const { service } = fixture;
  const got = [];
  service.procedure('com.p', () => {});
  service.job(async () => {
    const options = { resume, onGap: () => got.push('gap'), onPosition: (position) => got.push(`at ${position}`) };
    for await (const { args, position } of service.events('com.t', options)) {
      got.push(`${args} ${position} in term ${service.term}`);
      await step();
    }
    got.push('ended');
  });
  const peer = await fixture.join();
  await peer.acceptRegistration();
  await peer.answer('wamp.service.lease', GRANT);
  const reader = await fixture.welcome();
  assert.equal(reader.hello.authextra.instance, 'one-events');
  return { ...fixture, peer, reader, got };
}

test('a job reads from its position, through a reconnect, and is told of gaps and positions', async (t) => {
  const { welcome, reader, got } = await read(t, 'a');
  const start = [{ _notice: 'start', _position: 'a' }];
  assert.equal((await reader.acceptSubscription(5, start, [{ _position: 'b' }, 1]))._position, 'a');
  reader.send(GOODBYE, {}, 'wamp.close.drained');
  const next = await welcome();
  assert.equal((await next.acceptSubscription(5, [{ _notice: 'gap', _position: 'c' }], [{ _position: 'd' }, 2]))._position, 'b');
  await until(() => got.length === 5);
  assert.deepEqual(got, ['at a', '1 b in term 1', 'gap', 'at c', '2 d in term 1']);
});

test('a topic without a history begins with a gap', async (t) => {
  const { reader, got } = await read(t, null);
  await reader.acceptSubscription(5, [{}, 1], [{}, 2]);
  await until(() => got.length === 3);
  assert.deepEqual(got, ['gap', '1  in term 1', '2  in term 1']);
});

for (const [name, answer] of [['recalled', { ...GRANT, release: true }], ['lost', { held: false }]]) {
  test(`the reading ends when the lease is ${name}, and no waiting event follows`, async (t) => {
    let proceed = false;
    const { peer, reader, got } = await read(t, 'a', () => until(() => proceed));
    await reader.acceptSubscription(5, [{ _position: 'b' }, 1]);
    reader.send(EVENT, 5, 1, { _position: 'c' }, [2]);
    await until(() => got.length === 1);
    peer.send(RESULT, (await peer.expect(CALL))[1], {}, [answer]);
    await reader.expect(UNSUBSCRIBE);
    await reader.expect(GOODBYE);
    proceed = true;
    await until(() => got.length === 2);
    assert.deepEqual(got, ['1 b in term 1', 'ended']);
  });
}

test('a refused subscription fails the job', async (t) => {
  const { reader, log } = await read(t, 'no position');
  reader.send(ERROR, SUBSCRIBE, (await reader.expect(SUBSCRIBE))[1], {}, 'wamp.error.invalid_argument');
  await until(() => /job .* failed.*invalid_argument/.test(log.join()));
  await reader.expect(GOODBYE);
});

test('a refused log-in is logged once with the topic, and the reading then resumes', async (t) => {
  const { accept, welcome, reader, got, log } = await read(t, null);
  await reader.acceptSubscription(5, [{ _position: 'b' }, 1]);
  reader.send(GOODBYE, {}, 'wamp.close.drained');
  for (let i = 0; i < 2; i++) {
    const refused = await accept();
    refused.send(ABORT, {}, 'wamp.error.authentication_denied');
  }
  const next = await welcome();
  assert.equal((await next.acceptSubscription(5, [{ _position: 'c' }, 2]))._position, 'b');
  await until(() => got.length === 2);
  assert.deepEqual(got, ['1 b in term 1', '2 c in term 1']);
  assert.equal(log.filter((line) => line.includes('reading com.t was refused: wamp.error.authentication_denied')).length, 1);
});

test('events is refused outside a job', async (t) => {
  const { service } = await setUp(t);
  assert.throws(() => service.events('com.t'), /only in a job/);
});
