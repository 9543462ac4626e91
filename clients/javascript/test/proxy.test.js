// Tests the requests that the package sends to a forward proxy. test/contract tests tunnels to real routers.
'use strict';
const assert = require('node:assert/strict');
const { once } = require('node:events');
const { createServer } = require('node:http');
const { test } = require('node:test');
const { inspect } = require('node:util');
const { readSettings } = require('../lib/settings');
const { setUp, until } = require('./router');

/** Starts a service with a proxy, and returns the first CONNECT, which has no answer yet. */
async function dial(t, address, user = '') {
  const server = createServer().listen(0, '127.0.0.1');
  t.after(() => server.close());
  await once(server, 'listening');
  const host = `127.0.0.1:${server.address().port}`;
  const { service, log } = await setUp(t, { address, proxy: `http://${user}${host}`, headers: { Authorization: 'private' } });
  service.start();
  const [request, socket] = await once(server, 'connect');
  t.after(() => socket.destroy());
  return { service, log, host, request, socket };
}

for (const [address, target] of [
  ['ws://router.invalid/ws', 'router.invalid:80'],
  ['wss://bob:secret@router.invalid/ws', 'router.invalid:443'],
  ['ws://[::1]:8080/ws', '[::1]:8080'],
]) {
  test(`the proxy is asked for ${target}`, async (t) => {
    const { request: { url, headers } } = await dial(t, address);
    assert.deepEqual([url, headers.host, headers.authorization, headers['proxy-authorization']], [target, target, undefined, undefined]);
  });
}

test('headers are sent inside the tunnel', async (t) => {
  const { socket } = await dial(t, 'ws://router.invalid');
  socket.write('HTTP/1.1 200 OK\r\n\r\n');
  const [handshake] = await once(socket, 'data');
  assert.match(String(handshake), /^Authorization: private$/m);
});

test('a refusal names the proxy and its status', async (t) => {
  const { log, host, request, socket } = await dial(t, 'ws://router.invalid', 'ann:s%C3%A9s%40me@');
  assert.equal(request.headers['proxy-authorization'], `Basic ${Buffer.from('ann:sés@me').toString('base64')}`);
  socket.write('HTTP/1.1 403 Forbidden\r\n\r\n');
  await once(socket.resume(), 'end');
  await until(() => log.length > 0);
  assert.equal(log[0], `not connected: ws://router.invalid: proxy ${host}: 403 Forbidden`);
});

test('a proxy that hangs up is named', async (t) => {
  const { log, host, socket } = await dial(t, 'wss://router.invalid');
  socket.end();
  await until(() => log.length > 0);
  assert.equal(log[0], `not connected: wss://router.invalid: proxy ${host}: socket hang up`);
});

test('a stop closes the connection to a silent proxy', { timeout: 60_000 }, async (t) => {
  const { service, socket } = await dial(t, 'ws://router.invalid');
  await Promise.all([once(socket.resume(), 'end'), service.stop()]);
});

test('a bad proxy is refused without its password, unless the option is empty', () => {
  for (const value of ['ann:sesame@h', 'https://ann:sesame@h', 'http://ann:sesame#@h', 'http://ann:1/sesame@h', 'http://ann:sesame%@h']) {
    const env = { WAMP_PROXY: value };
    assert.throws(() => readSettings({}, env), (error) => error.message.startsWith('WAMP_PROXY') && !inspect(error).includes('sesame'));
    assert.doesNotThrow(() => readSettings({ proxy: '' }, env));
  }
});
