// Tests how errors and addresses appear in the log.
'use strict';
const assert = require('node:assert/strict');
const { once } = require('node:events');
const { createServer } = require('node:net');
const { test } = require('node:test');
const { trace } = require('../lib/errors');
const { readSettings } = require('../lib/settings');
const { ERROR, INVOCATION, setUp, until } = require('./router');

test('the log has the causes of an error without their properties, and the caller gets none', async (t) => {
  const { service, join, log } = await setUp(t);
  const refused = Object.assign(new Error('connection refused', { cause: { token: 'sesame' } }), { token: 'sesame' });
  service.procedure('com.p', () => {
    throw new TypeError('fetch failed', { cause: new AggregateError([refused], 'no address') });
  });
  const peer = await join();
  await peer.acceptRegistration();
  peer.send(INVOCATION, 1, 1, {});
  assert.doesNotMatch((await peer.expect(ERROR))[5].join(), /fetch|address|refused/);
  assert.match(log.join('\n'), /\ncaused by AggregateError: no address\ncaused by Error: connection refused$/m);
  assert.doesNotMatch(log.join('\n'), /sesame/);
});

test('causes that form a circle are logged once', () => {
  const error = new Error('outer');
  error.cause = new Error('inner', { cause: error });
  assert.equal(trace(error), `${error.stack}\ncaused by Error: inner`);
});

test('the password of an address is in no log line and no error', async (t) => {
  const { address, welcome } = await setUp(t);
  const { service, log } = await setUp(t, { address: `${address.replace('//', '//ann:ses@me@')}/ws?user=a:b@c` });
  const shown = `${address.replace('//', '//ann:xxxxx@')}/ws?user=a:b@c`;
  service.start();
  const peer = await welcome();
  await service.ready();
  peer.socket.terminate();
  await until(() => log.length === 2);
  const failure = `${shown}: the connection was closed (1006)`;
  assert.deepEqual(log, [`connected to ${shown}`, `not connected: ${failure}`]);
  await assert.rejects(service.call('com.p', [], { timeout: 1 }), { args: [failure] });
});

test('the error for an invalid address has no part of its password', () => {
  const unescaped = [...'#/?, '].map((character) => `ws://ann:open${character}sesame@host`);
  for (const address of ['http://ann:sesame@host', 'ann:sesame@host', ['ws://a:1', 'ws://ann:sesame@host#'], ...unescaped]) {
    assert.throws(() => readSettings({ address }, {}), /address: "(\w+:\/\/)?ann:xxxxx@host#?" is not a URL/);
  }
});

test('wss:// at a port without TLS names the likely cause', async (t) => {
  const { address: answering } = await setUp(t);
  const resetting = createServer((socket) => socket.once('data', () => socket.resetAndDestroy())).listen(0, '127.0.0.1');
  t.after(() => resetting.close());
  await once(resetting, 'listening');
  const address = [answering.replace('ws:', 'wss:'), `wss://127.0.0.1:${resetting.address().port}`];
  const { service, log } = await setUp(t, { address });
  service.start();
  await until(() => log.length >= 2);
  for (const line of log) assert.match(line, /the port may not use TLS/);
});
