// Tests the browser bundle that esbuild makes of the package, in a context without the globals of Node.js.
'use strict';
const assert = require('node:assert/strict');
const { on, once } = require('node:events');
const { join } = require('node:path');
const { test } = require('node:test');
const { runInNewContext } = require('node:vm');
const { buildSync } = require('esbuild');
const { WebSocket, WebSocketServer } = require('ws');
const {
  AUTHENTICATE, CALL, CANCEL, CHALLENGE, ERROR, HELLO, INTERRUPT, INVOCATION, Peer, RESULT, UNREGISTER, UNSUBSCRIBE, WELCOME, YIELD, until,
} = require('./router');

/** Returns the bundle of a page's code. */
function bundleOf(contents) {
  const stdin = { contents, resolveDir: join(__dirname, '..') };
  return buildSync({ stdin, bundle: true, platform: 'browser', globalName: 'exported', write: false }).outputFiles[0].text;
}

const bundle = bundleOf("module.exports = require('wamp-service');");
const bundleWithMessagePack = bundleOf("require('wamp-service/msgpack'); module.exports = require('wamp-service');");

/** A WebSocket that, as in a browser, does not throw if an error event has no listener. */
class PageWebSocket extends WebSocket {
  constructor(...args) {
    super(...args);
    this.on('error', () => {});
  }
}

/** Returns a started service in a page, the page's clock, and a function that logs its next connection in. */
async function setUp(t, options, globals = {}, declare = () => {}) {
  const server = new WebSocketServer({ host: '127.0.0.1', port: 0 });
  await once(server, 'listening');
  const connections = on(server, 'connection');
  server.on('connection', (socket) => (socket.peer = new Peer(socket)));
  const clock = { now: () => 0 };
  const code = options?.serializer === 'msgpack' ? bundleWithMessagePack : bundle;
  const { Service, register } = runInNewContext(`${code}; exported`, {
    AbortController, MessageChannel, TextEncoder, URL, atob, btoa, clearInterval, clearTimeout, performance, setInterval, setTimeout,
    TextDecoder,
    WebSocket: PageWebSocket,
    Date: clock,
    crypto: { getRandomValues: (bytes) => bytes.fill(1) }, // a page without TLS has no randomUUID or subtle
    location: { protocol: 'http:', host: `127.0.0.1:${server.address().port}` },
    ...globals,
  });
  let tokens = 0;
  const logger = { info() {}, warn() {}, error() {} };
  const service = new Service({ token: async () => `token-${++tokens}`, redialAfter: 60_000, logger, ...options });
  declare(service);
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
  return { service, register, clock, logIn };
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

test('a page refuses headers', async (t) => {
  const { service } = await setUp(t);
  for (const headers of [{ Cookie: 'a' }, () => ({})]) {
    assert.throws(() => new service.constructor({ headers }), /headers is not available in a browser/);
  }
});

test('a page refuses a proxy', async (t) => {
  const { service } = await setUp(t);
  assert.throws(() => new service.constructor({ proxy: 'http://proxy.invalid' }), /proxy is not available in a browser/);
});

/** An AbortController whose signal has neither reason nor throwIfAborted, as in React Native. */
class BareAbortController extends AbortController {
  constructor() {
    super();
    Object.defineProperties(this.signal, { reason: { value: undefined }, throwIfAborted: { value: undefined } });
  }
}

test('events, streams and signals work with the globals of React Native', async (t) => {
  const globals = { AbortController: BareAbortController, MessageChannel: undefined, Date };
  const events = [];
  const { service, logIn } = await setUp(t, { silenceTimeout: 600_000 }, globals, (created) => {
    created.subscribe('com.t', ([value]) => events.push(value));
    created.procedure('com.items', () => new ReadableStream({ start: (items) => items.enqueue('first') }));
  });
  const peer = await logIn('token-1');
  await peer.acceptSubscription(1, [{}, 'news']);
  await peer.acceptRegistration(1);

  peer.send(INVOCATION, 1, 1, { receive_progress: true });
  assert.deepEqual((await peer.expect(YIELD))[3], ['first']);
  peer.send(INTERRUPT, 1, {});
  assert.equal((await peer.expect(ERROR))[4], 'wamp.error.canceled');
  assert.deepEqual(events, ['news']);

  const controller = new BareAbortController();
  const stream = service.stream('com.p', [], { signal: controller.signal });
  const first = stream.next();
  peer.send(RESULT, (await peer.expect(CALL))[1], { progress: true }, [1]);
  assert.equal((await first).value, 1);
  controller.abort();
  await assert.rejects(stream.next(), { name: 'AbortError' });
  await peer.expect(CANCEL);
  await assert.rejects(service.call('com.p', [], { signal: controller.signal }), { name: 'AbortError' });
});

test('without the global crypto, a call fails and recommends a polyfill', async (t) => {
  const { service } = await setUp(t, {}, { crypto: undefined });
  await assert.rejects(service.call('com.p'), /crypto.getRandomValues is missing.*polyfill/);
});

test('a page adds and removes a procedure while it is connected', async (t) => {
  const { service, register, logIn } = await setUp(t, { maxBackoff: 30_000 }, { Date });
  const peer = await logIn('token-1');
  await service.ready();
  const registration = register(service, 'com.page.title', () => 'Shop');
  await peer.acceptRegistration(7);
  await registration.ready();
  peer.send(INVOCATION, 1, 7, {});
  assert.deepEqual((await peer.expect(YIELD))[3], ['Shop']);
  registration.unregister();
  assert.equal((await peer.expect(UNREGISTER))[2], 7);
});

test('a page that imports MessagePack sends and receives binary data', async (t) => {
  const { service, logIn } = await setUp(t, { serializer: 'msgpack' }, { Uint8Array });
  const peer = await logIn('token-1');
  assert.equal(peer.socket.protocol, 'wamp.2.msgpack');
  const result = service.call('com.p', [Uint8Array.of(1, 2)]);
  assert.deepEqual(await peer.answer('com.p', Uint8Array.of(3)), [Buffer.of(1, 2)]);
  assert.deepEqual((await result).buffer, Uint8Array.of(3).buffer);
});

test('a page has MessagePack only if it imports it', () => {
  assert.ok(!bundle.includes('@msgpack/msgpack') && bundleWithMessagePack.includes('@msgpack/msgpack'));
  const { Service } = runInNewContext(`${bundle}; exported`);
  assert.throws(() => new Service({ serializer: 'msgpack' }), /needs import 'wamp-service\/msgpack'/);
});
