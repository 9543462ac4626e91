// Tests the pauses between attempts to connect, with the setting maxBackoff and without it.
'use strict';
const assert = require('node:assert/strict');
const { once } = require('node:events');
const { createServer } = require('node:http');
const { test } = require('node:test');
const { setImmediate: nextTurn } = require('node:timers/promises');
const { Connection } = require('../lib/connection');
const { waitAny } = require('../lib/flag');
const { AddressRotation } = require('../lib/route');
const { readSettings } = require('../lib/settings');
const { EVENT, GOODBYE, WELCOME } = require('./router');

const MINUTE = 60_000;
const logger = { info() {}, warn() {}, error() {} };

/**
 * Runs a Connection in virtual time. answer gets the address of each attempt, and returns true to accept it, or else the header
 * Retry-After of the refusal, if any.
 */
function simulate(t, options, env, answer = () => undefined) {
  let now = 0;
  const timers = new Set();
  const epoch = Date.parse('Sun, 06 Nov 1994 08:49:00 GMT');
  t.mock.method(performance, 'now', () => now);
  t.mock.method(Date, 'now', () => epoch + now);
  t.mock.method(globalThis, 'setTimeout', (action, delay) => {
    const timer = { action, at: now + delay };
    timers.add(timer);
    return timer;
  });
  t.mock.method(globalThis, 'clearTimeout', (timer) => timers.delete(timer));
  const attempts = [];
  function dial(address, _, listener) {
    const send = (...message) => listener.onMessage(JSON.stringify(message));
    attempts.push({ address, at: now, send });
    const outcome = answer(address);
    queueMicrotask(() => {
      if (outcome !== true) return listener.onClose('refused', { retryAfter: outcome });
      listener.onOpen();
      return send(WELCOME, 1, {});
    });
    return { isOpen: false, close() {}, ping() {} };
  }
  const settings = { ...readSettings({ address: 'ws://a', logger, silenceTimeout: 60 * MINUTE, ...options }, env), dial };
  const connection = new Connection(settings, (session) => waitAny([session.retired]), () => {});
  void connection.run();
  t.after(() => {
    void connection.leave();
    connection.session?.end('the test has ended');
  });

  /** Advances the clock, and returns the attempts since the last call. */
  return async (milliseconds) => {
    const end = now + milliseconds;
    for (;;) {
      await nextTurn();
      const [first] = [...timers].sort((a, b) => a.at - b.at);
      if (!first || first.at > end) break;
      timers.delete(first);
      now = first.at;
      first.action();
    }
    now = end;
    return attempts.splice(0);
  };
}

const pauses = (attempts) => attempts.slice(1).map((attempt, i) => attempt.at - attempts[i].at);

for (const count of [1, 3, 30]) {
  test(`WAMP_MAX_BACKOFF=30 allows at most 25 attempts in five minutes at ${count} addresses`, async (t) => {
    const address = Array.from({ length: count }, (_, i) => `ws://router-${i}`);
    const advance = simulate(t, { address }, { WAMP_MAX_BACKOFF: '30' });
    const first = await advance(count * 50);
    assert.equal(new Set(first.map((attempt) => attempt.address)).size, count, 'each address is tried soon');
    await advance(2 * MINUTE - count * 50);
    const attempts = await advance(5 * MINUTE);
    assert.ok(attempts.length >= 10 && attempts.length <= 25, `${attempts.length} attempts`);
    assert.ok(Math.max(...pauses(attempts)) <= 30_000 && new Set(pauses(attempts)).size > 1, `${pauses(attempts)}`);
  });
}

test('without the setting, pauses stay below a second and Retry-After is ignored', async (t) => {
  const attempts = await simulate(t, {}, {}, () => '30')(MINUTE);
  assert.ok(attempts.length > 60 && Math.max(...pauses(attempts)) <= 1000, `${pauses(attempts)}`);
});

test('the option is in milliseconds, and wins over the variable', async (t) => {
  const attempts = await simulate(t, { maxBackoff: 1000 }, { WAMP_MAX_BACKOFF: '30' })(MINUTE);
  assert.ok(attempts.length >= 50 && Math.max(...pauses(attempts)) <= 1000, `${pauses(attempts)}`);
  assert.throws(() => readSettings({ maxBackoff: 30 }, {}), /maxBackoff: 30 is less than 1000; the unit is milliseconds/);
  assert.throws(() => readSettings({ maxBackoff: '30' }, {}), /maxBackoff: 30 is not a positive number of milliseconds/);
});

for (const [header, least, most] of [
  ['7', 7000, 10_500],
  ['3600', 24_000, 30_000],
  ['Sun, 06 Nov 1994 08:49:12 GMT', 12_000, 18_000],
  ['Sunday, 06-Nov-94 08:49:12 GMT', 12_000, 18_000],
  ['Sun Nov  6 08:49:12 1994', 12_000, 18_000],
  ['Sun, 06 Nov 1994 08:00:00 GMT', 25, 50],
  ['in 5', 25, 50],
  ['-5', 25, 50],
]) {
  test(`"Retry-After: ${header}" delays the next attempt by at most ${most} ms`, async (t) => {
    const [pause] = pauses(await simulate(t, { maxBackoff: 30_000 }, {}, () => header)(MINUTE));
    assert.ok(pause >= least && pause <= most, `${pause} ms`);
  });
}

for (const [header, least, most] of [['4', 4000, 6000], ['60', 24_000, 30_000]]) {
  test(`the pauses after "Retry-After: ${header}" spread from ${least} to ${most} ms`, () => {
    const delays = Array.from({ length: 200 }, () => {
      const rotation = new AddressRotation(['ws://a'], true, 30_000);
      rotation.postpone(rotation.next(), header);
      return rotation.fail();
    });
    const fifth = (most - least) / 5;
    assert.ok(Math.min(...delays) < least + fifth && Math.max(...delays) > most - fifth && Math.max(...delays) <= most, `${delays}`);
  });
}

for (const [reason, lasts, grows] of [['killed', 2000, true], ['killed', 31_000, false], ['system_shutdown', 2000, false]]) {
  test(`pauses ${grows ? 'grow' : 'do not grow'} while sessions end with ${reason} after ${lasts} ms`, async (t) => {
    const advance = simulate(t, { maxBackoff: 30_000 }, {}, () => true);
    let [session] = await advance(lasts);
    for (let i = 0; i < 6; i++) {
      session.send(GOODBYE, {}, `wamp.close.${reason}`);
      [session] = await advance(lasts + 2000);
    }
    session.send(GOODBYE, {}, `wamp.close.${reason}`);
    assert.equal((await advance(1000)).length, grows ? 0 : 1);
  });
}

test('Retry-After delays only the address that has sent it', async (t) => {
  const options = { address: 'ws://a ws://b', spread: false, maxBackoff: 30_000 };
  const advance = simulate(t, options, {}, (address) => (address === 'ws://a' ? '20' : undefined));
  const [first, ...others] = (await advance(19_999)).map((attempt) => attempt.address);
  assert.deepEqual([first, new Set(others)], ['ws://a', new Set(['ws://b'])]);
  assert.ok(others.length >= 8, `${others.length} attempts`);
  assert.ok((await advance(2 * MINUTE)).some((attempt) => attempt.address === 'ws://a'));
});

for (const [name, message, next] of [
  ['a notice of a planned stop moves the client at once', [EVENT, 2 ** 53, 1, { topic: 'wamp.session.on_stop' }], 'ws://a'],
  ['the GOODBYE of a planned stop moves the client at once', [GOODBYE, {}, 'wamp.close.drained'], 'ws://a'],
  ['another end of the session leaves Retry-After in force', [GOODBYE, {}, 'wamp.close.killed'], 'ws://b'],
]) {
  test(name, async (t) => {
    const answers = ['30', true];
    const advance = simulate(t, { address: 'ws://a ws://b', spread: false, maxBackoff: 30_000 }, {}, () => answers.shift());
    const [, session] = await advance(5000);
    session.send(...message);
    const [attempt] = await advance(next === 'ws://a' ? 0 : 100);
    assert.equal(attempt.address, next);
  });
}

test('a move is slowed down neither by the setting nor by Retry-After', async (t) => {
  const answers = [true];
  const advance = simulate(t, { maxBackoff: 30_000 }, {}, () => answers.shift() ?? '30');
  const [session] = await advance(5000);
  session.send(EVENT, 2 ** 53, 1, { topic: 'wamp.session.on_stop' });
  const attempts = await advance(20_000);
  assert.ok(attempts.length > 20 && Math.max(...pauses(attempts)) <= 1000, `${pauses(attempts)}`);
});

for (const [event, cause] of [['upgrade', /^Unexpected server response: 503$/], ['connect', /^proxy .*: 503 Busy$/]]) {
  test(`the socket reports the Retry-After of a refused ${event}`, async (t) => {
    const server = createServer().listen(0, '127.0.0.1');
    t.after(() => server.close());
    server.on(event, (_, socket) => socket.end('HTTP/1.1 503 Busy\r\nRetry-After: 30\r\nContent-Length: 0\r\n\r\n'));
    await once(server, 'listening');
    const host = `127.0.0.1:${server.address().port}`;
    const { dial } = readSettings({ proxy: event === 'connect' ? `http://${host}` : '' }, {});
    const closed = await new Promise((resolve) => {
      dial(`ws://${host}`, {}, { onOpen() {}, onMessage() {}, onClose: (...args) => resolve(args) }, 1);
    });
    assert.match(closed[0], cause);
    assert.equal(closed[1].retryAfter, '30');
  });
}
