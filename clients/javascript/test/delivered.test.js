// Tests that no value from a router ends the session. test/contract also covers the conversions of a real router.
'use strict';
const assert = require('node:assert/strict');
const { createHash } = require('node:crypto');
const { test } = require('node:test');
const { CallError } = require('..');
const { CALL, ERROR, EVENT, INVOCATION, RESULT, YIELD, setUp, until } = require('./router');

const FIRST = Number(process.env.TEST_SEED || 1);
const SEEDS = Number(process.env.TEST_SEEDS || (process.env.TEST_LEVEL === 'long' ? 500 : 30));
// Generated values stay below the 128 levels of nesting that routers allow.
const DEPTH = 120;

const KEYS = ['', '0', '-1', '__proto__', 'constructor', 'prototype', 'name', 'toJSON', 'toString', 'then', 'length', '\ud83d', '\0AQI='];
const STRINGS = [...KEYS, '\ude00\ud83d', '\0', '\0====', '\0AR==', '\0 no base64', '%s\u2028'];
const LEAVES = [
  'null', 'true', '-0', '1e999', '-1E-999', '18446744073709551616', '9'.repeat(5000), `0.${'1'.repeat(5000)}`,
  `${'['.repeat(DEPTH)}"\\u0000"${']'.repeat(DEPTH)}`, `${'{"a":'.repeat(DEPTH)}1${'}'.repeat(DEPTH)}`,
  ...STRINGS.map((string) => JSON.stringify(string)),
];

/** Returns a random payload as JSON text, because JSON.stringify cannot write every value that routers forward. */
function drawPayload(seed) {
  let draws = 0;
  const pick = (choices) => choices[createHash('sha256').update(`${seed} ${draws++}`).digest().readUInt32BE() % choices.length];
  const several = (draw) => Array.from({ length: pick([0, 1, 2, 5]) }, draw).join();
  const leaf = () => pick(LEAVES);
  const list = (depth) => `[${several(() => value(depth - 1))}]`;
  const object = (depth) => `{${several(() => `${JSON.stringify(pick(KEYS))}:${value(depth - 1)}`)}}`;
  const value = (depth) => (depth === 0 ? leaf() : pick([leaf, list, object])(depth));
  return pick([list(1), list(4), `${list(1)},${object(1)}`, `${list(4)},${object(4)}`]);
}

test('any delivered value leaves the session alive', async (t) => {
  const { service, join, log } = await setUp(t);
  let events = 0;
  service.subscribe('com.t', () => events++);
  service.procedure('com.echo', (args, kwargs) => ({ args, kwargs }));
  const peer = await join();
  await peer.acceptSubscription(1);
  await peer.acceptRegistration(1);
  await service.ready();
  const lost = new AbortController();
  service.onState(() => lost.abort());
  const call = () => service.call('com.p', [], { timeout: null, signal: lost.signal });

  for (let seed = FIRST; seed < FIRST + SEEDS; seed++) {
    const deliver = (...head) => peer.socket.send(`${JSON.stringify(head).slice(0, -1)},${drawPayload(seed)}]`);
    const calls = Promise.allSettled([call(), call()]);
    deliver(RESULT, (await peer.expect(CALL))[1], {});
    deliver(ERROR, CALL, (await peer.expect(CALL))[1], {}, 'com.error');
    deliver(EVENT, 1, 1, {});
    deliver(INVOCATION, seed, 1, {});
    await until(() => (events > seed - FIRST && peer.inbox.length > 0) || service.state !== 'ready');

    const replay = `${log.at(-1)}\nreplay it: make test-clients FIRST=${seed} SEEDS=1`;
    assert.equal(service.state, 'ready', replay);
    const [result, failure] = await calls;
    assert.equal(result.status, 'fulfilled', replay);
    assert.ok(failure.reason instanceof CallError && failure.reason.error === 'com.error', replay);
    const answer = peer.inbox.shift();
    const echoesInfinity = answer[0] === ERROR && answer[5][0].endsWith('Infinity is not a finite number'); // from 1e999
    assert.ok(answer[0] === YIELD || echoesInfinity, replay);
  }
});
