// Tests moving a session away from a stopping router, renewing tokens, and session attributes.
'use strict';
const assert = require('node:assert/strict');
const { test } = require('node:test');
const { setImmediate } = require('node:timers/promises');
const { CallError } = require('..');
const { Flag } = require('../lib/flag');
const { renewToken } = require('../lib/tokens');
const {
  ABORT, AUTHENTICATE, CALL, CHALLENGE, ERROR, EVENT, GOODBYE, INVOCATION, PUBLISH, RESULT, UNSUBSCRIBE, UNSUBSCRIBED, WELCOME, YIELD,
  setUp, until,
} = require('./router');

const timeout = 600_000;
const PREPARE = 'wamp.session.prepare_move';
const MOVE = 'wamp.session.move';

/** Returns a subscribed service with an open call, whose router has invited it to move. */
async function invite(t) {
  const fixture = await setUp(t);
  const { service } = fixture;
  service.subscribe('com.t', () => {}, { resume: true });
  const old = await fixture.join();
  assert.equal(old.hello.authextra.moves, true);
  assert.equal(old.hello.roles.callee.features.x_overlapping_moves, true);
  await old.acceptSubscription(5, [{ _position: 'a' }]);
  await service.ready();
  const states = [];
  service.onState((state) => states.push(state));
  const open = service.call('com.long', [], { timeout });
  open.catch(() => {});
  const [, request] = await old.expect(CALL);
  old.send(EVENT, 2 ** 53, 1, { topic: 'wamp.session.on_stop' });
  return { ...fixture, old, open, request, states };
}

test('a session moves, its open call finishes, and new requests wait for the move', async (t) => {
  const { service, accept, welcome, old, open, request, states, log } = await invite(t);
  (await accept()).send(ABORT, {}, 'wamp.error.not_authorized');
  const next = await welcome();
  assert.equal(next.hello.authextra.succeeds, 1);
  const prepare = await old.expect(CALL, PREPARE);
  await Promise.all([service.call('com.before', [], { timeout }), old.answer('com.before')]);
  old.send(RESULT, prepare[1], {});
  const move = await old.expect(CALL, MOVE);
  const held = [1, 2].map((i) => service.call('com.held', [i], { timeout }));
  service.publish('com.t').catch(() => {});
  await setImmediate();
  assert.deepEqual(next.inbox, []);
  old.send(RESULT, move[1], {});
  assert.equal((await next.acceptSubscription(5))._position, 'a');
  assert.deepEqual([await next.answer('com.held'), await next.answer('com.held')], [[1], [2]]);
  await next.expect(PUBLISH);
  await Promise.all(held);
  old.sendTogether([RESULT, request, {}, [7]], [GOODBYE, {}, 'wamp.close.drained']);
  assert.equal(await open, 7);
  await old.expect(GOODBYE);
  await Promise.all([service.call('com.after', [], { timeout }), next.answer('com.after')]);
  assert.deepEqual(states, []);
  assert.doesNotMatch(log.join(), /not connected|removed/);
});

for (const step of [PREPARE, MOVE]) {
  for (const refused of [true, false]) {
    test(`the successor takes over when the old session ends, with ${step} ${refused ? 'refused' : 'open'}`, async (t) => {
      const { service, welcome, old } = await invite(t);
      const next = await welcome();
      if (step === MOVE) await old.answer(PREPARE);
      const [, request] = await old.expect(CALL, step);
      if (refused) {
        old.send(ERROR, CALL, request, {}, 'wamp.error.unavailable');
        await Promise.all([service.call('com.p', [], { timeout }), old.answer('com.p')]);
      }
      old.send(GOODBYE, {}, 'wamp.close.system_shutdown');
      await next.acceptSubscription(5);
      await Promise.all([service.call('com.p', [], { timeout }), next.answer('com.p')]);
    });
  }
}

test('a service whose successor is lost moves and connects again, and its stop waits for the old call', async (t) => {
  const { service, welcome, old, open, request } = await invite(t);
  const lost = await welcome();
  await until(() => old.inbox.length > 0);
  lost.send(GOODBYE, {}, 'wamp.close.system_shutdown');
  await lost.expect(GOODBYE);
  await old.answer(PREPARE);
  await old.answer(MOVE);
  const next = await welcome();
  assert.equal(next.hello.authextra.succeeds, undefined);
  await next.acceptSubscription(5);
  service.stop();
  next.send(UNSUBSCRIBED, (await next.expect(UNSUBSCRIBE))[1]);
  old.send(RESULT, request, {}, [7]);
  assert.equal(await open, 7);
  await Promise.all([old.expect(GOODBYE), next.expect(GOODBYE)]);
});

test('a session that the program has used through Autobahn stays', async (t) => {
  const { service, join, welcome } = await setUp(t);
  const old = await join();
  await service.ready();
  const testament = 'wamp.session.add_testament';
  await Promise.all([service.session.call(testament, ['com.t', ['offline'], {}]), old.answer(testament)]);
  old.send(EVENT, 2 ** 53, 1, { topic: 'wamp.session.on_stop' });
  // These round trips give the service time to open a new session, which it must not do.
  for (let i = 0; i < 10; i++) {
    await Promise.all([service.call('com.p', [], { timeout }), old.answer('com.p')]);
  }
  old.send(GOODBYE, {}, 'wamp.close.drained');
  assert.equal((await welcome()).hello.authextra.succeeds, undefined);
});

test('a standby asks for the lease in the new session, although its old request has no answer', async (t) => {
  const { service, join, welcome } = await setUp(t);
  service.procedure('com.p', () => {});
  service.job((lease) => lease.sleep());
  const old = await join();
  await old.acceptRegistration();
  await old.expect(CALL, 'wamp.service.lease');
  old.send(EVENT, 2 ** 53, 1, { topic: 'wamp.session.on_stop' });
  const next = await welcome();
  await old.answer(PREPARE);
  await old.answer(MOVE);
  await next.acceptRegistration();
  await next.expect(CALL, 'wamp.service.lease');
});

test('a fresh token is presented in the session', async (t) => {
  let tokens = 0;
  const { service, accept } = await setUp(t, { token: () => `token-${++tokens}` });
  service.start();
  const peer = await accept();
  peer.send(CHALLENGE, 'ticket', {});
  await peer.expect(AUTHENTICATE);
  // Freeze the clock, so that the token does not expire on a slow machine.
  t.mock.method(performance, 'now', () => 0);
  peer.send(WELCOME, 1, { roles: {}, x_token_expires_in: 200 });
  assert.deepEqual(await peer.answer('wamp.session.renew_token', timeout), ['token-2']);
  t.mock.restoreAll();
});

test('freshToken serves only renewals, and neither function gets an argument', async (t) => {
  const token = (...args) => `cached-${args.length}`;
  const freshToken = async (...args) => `fresh-${args.length}`;
  const { service, accept } = await setUp(t, { token, freshToken });
  assert.throws(() => new service.constructor({ freshToken }), /freshToken needs the option token/);
  assert.throws(() => new service.constructor({ token, freshToken: 'text' }), /freshToken must be a function/);
  service.start();
  const peer = await accept();
  peer.send(CHALLENGE, 'ticket', {});
  assert.equal((await peer.expect(AUTHENTICATE))[1], 'cached-0');
  t.mock.method(performance, 'now', () => 0);
  peer.send(WELCOME, 1, { roles: {}, x_token_expires_in: 200 });
  assert.deepEqual(await peer.answer('wamp.session.renew_token', timeout), ['fresh-0']);
  t.mock.restoreAll();
});

/** Runs renewToken in virtual time for a token of 100 s, and returns the seconds and tokens of its requests. */
async function renewals(t, source, answer, abilities = { x_token_expires_in: 100_000 }) {
  let now = 0;
  t.mock.timers.enable({ apis: ['setTimeout'] });
  t.mock.method(performance, 'now', () => now);
  const sent = [];
  const session = {
    abilities,
    signature: 'first',
    retired: new Flag(),
    settings: { logger: { warn() {} }, login: { method: 'ticket', authenticator: () => ({ sign: () => source(now / 1000) }) } },
    request(_, [, , [token]]) {
      sent.push(`${now / 1000} ${token}`);
      const error = answer(sent.length);
      return { answer: error ? Promise.reject(new CallError(`wamp.error.${error}`)) : Promise.resolve([RESULT, 1, {}, [100_000]]) };
    },
  };
  const running = renewToken(session);
  while (now < 140_000) {
    now += 500;
    t.mock.timers.tick(500);
    await setImmediate();
  }
  session.retired.set();
  await running;
  return sent;
}

for (const [name, source, answer, want, abilities] of [
  ['a fresh token at half of each life', (s) => `at-${s}`, () => null, ['50 at-50', '100 at-100']],
  ['an unchanged token is not sent', (s) => (s < 54 ? 'first' : 'second'), () => null, ['55 second']],
  ['a source that fails is asked again', (s) => (s < 54 ? Promise.reject(new Error('down')) : 'second'), () => null, ['55 second']],
  ['an undecided token is sent again', () => 'second', (n) => n === 1 && 'authentication_failed', ['50 second', '55 second']],
  ['a denied token is sent once', () => 'second', () => 'authentication_denied', ['50 second']],
  ['a new token follows a denial', (s) => `at-${s}`, (n) => n === 1 && 'authentication_denied', ['50 at-50', '75 at-75', '125 at-125']],
  ['a router without the ability is sent none', (s) => `at-${s}`, () => null, [], {}],
]) {
  test(`renewal: ${name}`, async (t) => assert.deepEqual(await renewals(t, source, answer, abilities), want));
}

test('attributes come only from the details that a router sets', async (t) => {
  const { service, join } = await setUp(t);
  const got = [];
  service.subscribe('com.t', (...[, , event]) => got.push(event.attributes.tenant));
  service.procedure('com.p', (...[, , { attributes }]) => [attributes.tenant, typeof attributes.constructor]);
  const peer = await join();
  const attributes = { tenant: 'acme' };
  await peer.acceptSubscription(5, [{ publisher_attributes: attributes }], [{ _publisher_attributes: attributes }]);
  await peer.acceptRegistration();
  for (const [detail, want] of [['caller_attributes', 'acme'], ['_caller_attributes', null]]) {
    peer.send(INVOCATION, 1, 1, { [detail]: attributes });
    assert.deepEqual((await peer.expect(YIELD))[3], [[want, 'undefined']]);
  }
  await until(() => got.length === 2);
  assert.deepEqual(got, ['acme', undefined]);
});
