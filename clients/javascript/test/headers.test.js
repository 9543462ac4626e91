// Tests custom headers in the WebSocket handshake.
'use strict';
const assert = require('node:assert/strict');
const { test } = require('node:test');
const { inspect } = require('node:util');
const { Service } = require('..');
const { Flag } = require('../lib/flag');
const { fetchHeaders } = require('../lib/headers');
const { setUp, until } = require('./router');

const hang = () => new Promise(() => {});

test('headers reach the router, whatever a member of that name holds', async (t) => {
  const given = { Cookie: 'sesame', 'X-Name': 'Zoë €' };
  const { service, join } = await setUp(t, { headers: given });
  given.Cookie = 'changed';
  assert.ok(!('headers' in service));
  service.headers = { Cookie: 'own' };
  const { headers } = await join();
  assert.equal(headers.cookie, 'sesame');
  assert.equal(Buffer.from(headers['x-name'], 'latin1').toString(), 'Zoë €');
});

test('a headers function is called for each connection attempt', async (t) => {
  const results = [() => assert.fail('no issuer'), () => ({ Cookie: 'sesame\n' }), () => ({ Cookie: 'a' }), async () => ({ Cookie: 'b' })];
  const { join, log } = await setUp(t, { headers: () => results.shift()() });
  for (const want of ['a', 'b']) {
    const peer = await join();
    assert.equal(peer.headers.cookie, want);
    peer.socket.terminate();
  }
  assert.match(log[0], /^not connected: .*cannot get the headers: .*no issuer/);
  assert.match(log[1], /"Cookie" has a line break/);
  assert.doesNotMatch(log.join(), /sesame/);
});

test('a headers function that hangs fails its connection attempt', async () => {
  await assert.rejects(fetchHeaders(hang, 1, new Flag()), /no result within 0.001 s/);
});

test('a stop does not wait for a headers function', async (t) => {
  const headers = t.mock.fn(hang);
  const { service, log } = await setUp(t, { headers, redialAfter: 1 });
  service.start();
  await until(() => headers.mock.callCount() > 0);
  await service.stop();
  assert.deepEqual(log, []);
});

test('a bad header is named without its value', () => {
  const reserved = ['Host', 'upgrade', 'CONNECTION', 'Content-Length', 'Transfer-Encoding', 'Sec-WebSocket-Key'];
  for (const [headers, want] of [
    ...reserved.map((name) => [{ [name]: 'sesame' }, name]),
    ...[...Array(32).keys(), 0x7f, 0x85].map((code) => [{ Cookie: `sesame${String.fromCharCode(code)}` }, 'Cookie']),
    ...[...': \né'].map((mark) => [{ [`Cookie${mark}sesame`]: undefined }, 'Cookie']),
    ...['Cookie: sesame', null, new Map([['Cookie', 'sesame']]), Promise.resolve({})].map((value) => [value, 'plain object']),
    [{ Cookie: ['sesame'] }, 'Cookie'],
    [{ '': 'sesame' }, 'empty'],
  ]) {
    assert.throws(() => new Service({ headers }), (error) => error.message.includes(want) && !inspect(error).includes('sesame'));
  }
});
