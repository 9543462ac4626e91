// The package as esbuild bundles it for a browser, in a context that has nothing of Node.js.
'use strict';
const assert = require('node:assert/strict');
const { on, once } = require('node:events');
const { join } = require('node:path');
const { test } = require('node:test');
const { runInNewContext } = require('node:vm');
const { buildSync } = require('esbuild');
const { WebSocket, WebSocketServer } = require('ws');
const { AUTHENTICATE, CALL, CHALLENGE, ERROR, HELLO, Peer, RESULT, UNSUBSCRIBE, WELCOME, until } = require('./router');

const { outputFiles: [bundle] } = buildSync({
  entryPoints: [join(__dirname, '..', 'index.js')], bundle: true, platform: 'browser', globalName: 'exported', write: false,
});

/** As in a browser, an error without a listener is no exception. */
class PageWebSocket extends WebSocket {
  constructor(...args) {
    super(...args);
    this.on('error', () => {});
  }
}

/** Returns a started service in a page, the page's clock, and a function that logs its next connection in. */
async function setUp(t, options) {
  const server = new WebSocketServer({ host: '127.0.0.1', port: 0 });
  await once(server, 'listening');
  const connections = on(server, 'connection');
  server.on('connection', (socket) => (socket.peer = new Peer(socket)));
  const clock = { now: () => 0 };
  const { Service } = runInNewContext(`${bundle.text}; exported`, {
    AbortController, MessageChannel, TextEncoder, URL, atob, btoa, clearInterval, clearTimeout, performance, setInterval, setTimeout,
    WebSocket: PageWebSocket,
    Date: clock,
    crypto: { getRandomValues: (bytes) => bytes.fill(1) }, // as on a page without TLS
    location: { protocol: 'http:', host: `127.0.0.1:${server.address().port}` },
  });
  let tokens = 0;
  const logger = { info() {}, warn() {}, error() {} };
  const service = new Service({ token: async () => `token-${++tokens}`, redialAfter: 60_000, logger, ...options });
  service.start();
  t.after(async () => {
    server.close();
    for (const socket of server.clients) socket.terminate();
    await service.stop();
  });

  async function logIn(token) {
    const [{ peer }] = (await connections.next()).value;
    assert.deepEqual((await peer.expect(HELLO))[2].authmethods, ['ticket']);
    peer.send(CHALLENGE, 'ticket', {});
    assert.equal((await peer.expect(AUTHENTICATE))[1], token);
    peer.send(WELCOME, 1, { roles: { dealer: {}, broker: {} } });
    return peer;
  }
  return { service, clock, logIn };
}

test('a page probes a silent router, leaves it, and logs in with a new token', async (t) => {
  const { logIn } = await setUp(t, { silenceTimeout: 100 });
  await (await logIn('token-1')).expect(UNSUBSCRIBE);
  await logIn('token-2');
});

for (const alive of [true, false]) {
  test(`after a sleep, a call waits until the connection proves ${alive ? 'alive' : 'dead'}`, async (t) => {
    const { service, clock, logIn } = await setUp(t, { silenceTimeout: 600_000 });
    let peer = await logIn('token-1');
    await service.ready();
    clock.now = () => 3_600_000;
    const call = service.call('com.p', [], { timeout: 600_000 });
    const [, probe] = await peer.expect(UNSUBSCRIBE);
    assert.deepEqual(peer.inbox, []);
    if (alive) {
      peer.send(ERROR, UNSUBSCRIBE, probe, {}, 'wamp.error.no_such_subscription');
    } else {
      peer.socket.terminate();
      peer = await logIn('token-2');
    }
    await until(() => peer.inbox.length > 0);
    peer.send(RESULT, (await peer.expect(CALL))[1], {}, ['\0AQI=']);
    assert.deepEqual([...await call], [1, 2]);
    assert.equal(service.session, null);
  });
}

test('a page refuses settings that name files', async (t) => {
  const { service } = await setUp(t);
  assert.throws(() => new service.constructor({ ticketFile: 'token' }), /ticketFile is not available in a browser/);
});
