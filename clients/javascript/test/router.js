// A fake router whose messages each test scripts. test/contract tests the package against real routers.
'use strict';
const assert = require('node:assert/strict');
const { execFile } = require('node:child_process');
const { on, once } = require('node:events');
const { setTimeout: sleep } = require('node:timers/promises');
const { decode, encode } = require('@msgpack/msgpack');
const { WebSocketServer } = require('ws');
const { Service } = require('..');

const TYPES = {
  HELLO: 1, WELCOME: 2, ABORT: 3, GOODBYE: 6, ERROR: 8, PUBLISH: 16, PUBLISHED: 17, SUBSCRIBE: 32, SUBSCRIBED: 33, EVENT: 36,
  CALL: 48, CANCEL: 49, RESULT: 50, REGISTER: 64, REGISTERED: 65, UNREGISTER: 66, UNREGISTERED: 67, INVOCATION: 68,
  INTERRUPT: 69, YIELD: 70, CHALLENGE: 4, AUTHENTICATE: 5, UNSUBSCRIBE: 34, UNSUBSCRIBED: 35,
};

/** Waits until condition is true. The timeout only keeps a failing test from hanging. */
async function until(condition) {
  const deadline = performance.now() + 60_000;
  while (!condition()) {
    assert.ok(performance.now() < deadline, `timed out waiting for ${condition}`);
    await sleep(5);
  }
}

/** The router's side of one connection. */
class Peer {
  inbox = [];

  constructor(socket) {
    this.socket = socket;
    socket.on('message', (data, isBinary) => this.inbox.push(isBinary ? decode(data) : JSON.parse(data)));
  }

  send(...fields) {
    this.socket.send(this.socket.protocol === 'wamp.2.msgpack' ? encode(fields) : JSON.stringify(fields));
  }

  /** Sends messages in one write, so that the client reads them together. */
  sendTogether(...messages) {
    this.socket._socket.cork();
    for (const message of messages) this.send(...message);
    this.socket._socket.uncork();
  }

  async expect(type, uri) {
    await until(() => this.inbox.length > 0);
    const fields = this.inbox.shift();
    assert.equal(fields[0], type, JSON.stringify(fields));
    if (uri) assert.equal(fields[3], uri);
    return fields;
  }

  /** Answers the next message, which must be a SUBSCRIBE, and returns its options. */
  async acceptSubscription(subscription, ...events) {
    const [, request, options] = await this.expect(TYPES.SUBSCRIBE);
    const messages = events.map(([details, ...args]) => [TYPES.EVENT, subscription, 1, details, args]);
    this.sendTogether([TYPES.SUBSCRIBED, request, subscription], ...messages);
    return options;
  }

  /** Answers the next message, which must be a CALL of a procedure, and returns its arguments. */
  async answer(uri, ...result) {
    const call = await this.expect(TYPES.CALL, uri);
    this.send(TYPES.RESULT, call[1], {}, result);
    return call[4];
  }

  async acceptRegistration(registration = 1) {
    this.send(TYPES.REGISTERED, (await this.expect(TYPES.REGISTER))[1], registration);
  }
}

/** Returns a service that is not started, its log, and a function that starts it and welcomes its next connection. */
async function setUp(t, options) {
  for (const name of Object.keys(process.env).filter((key) => key.startsWith('WAMP_'))) delete process.env[name];
  const server = new WebSocketServer({ host: '127.0.0.1', port: 0 });
  await once(server, 'listening');
  const connections = on(server, 'connection');
  server.on('connection', (socket, request) => {
    socket.peer = new Peer(socket);
    socket.peer.headers = request.headers;
  });
  const log = [];
  const write = (line) => log.push(line);
  const logger = { info: write, warn: write, error: write };
  const address = `ws://127.0.0.1:${server.address().port}`;
  const service = new Service({ address, redialAfter: 60_000, logger, ...options });
  let started = false;
  t.after(async () => {
    server.close();
    for (const socket of server.clients) socket.terminate();
    await service.stop();
  });

  async function join(abilities) {
    if (!started) service.start();
    started = true;
    return welcome(abilities);
  }

  /** Returns the next connection, whose HELLO has no answer yet. */
  async function accept() {
    const [{ peer }] = (await connections.next()).value;
    peer.hello = (await peer.expect(TYPES.HELLO))[2];
    return peer;
  }

  async function welcome(abilities) {
    const peer = await accept();
    peer.send(TYPES.WELCOME, 1, { roles: { dealer: {}, broker: {} }, x_marks_refusals: true, ...abilities });
    return peer;
  }
  return { service, address, log, join, accept, welcome };
}

/** Runs code in a child process in which the variable service is defined. */
function runCode(address, code) {
  const script = `
    const { setTimeout: sleep } = require('node:timers/promises');
    const service = new (require('..').Service)({ address: '${address}', redialAfter: 60_000 });
    ${code}`;
  return new Promise((resolve) => {
    execFile(process.execPath, ['-e', script], { cwd: __dirname }, (error, _, log) => {
      resolve({ status: error ? (error.signal ?? error.code) : 0, log });
    });
  });
}

module.exports = { ...TYPES, Peer, runCode, setUp, until };
