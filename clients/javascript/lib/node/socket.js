// A WebSocket of Node.js.
'use strict';
const { getDefaultAutoSelectFamilyAttemptTimeout } = require('node:net');
const { createSecureContext } = require('node:tls');
const { WebSocket } = require('ws');
const { text } = require('../errors');
const { read } = require('./files');
const { FrameWriter } = require('./frames');
const { Tunnel, readProxy } = require('./proxy');

/** @import { Platform, Socket, SocketListener } from '../platform' */
/** @import { Encoded } from '../serializer' */
/** @typedef {{ca?: string, cert?: string, key?: string}} TlsFiles */

// After sending this many bytes, a streaming handler pings the router and waits for the pong, which shows that the router has read them.
// Otherwise megabytes could pile up in TCP buffers, since a router reads only as fast as the stream's caller. The wait is limited, because
// a router may leave a ping unanswered.
const MAX_UNREAD = 1 << 20;
const READ_PING = 'read';
const READ_WAIT = 1000;
// How Node.js reports a server that answers the handshake of TLS in plain text, or hangs up.
const NO_TLS = /wrong version number|packet length too long|before secure TLS connection|^read ECONNRESET/;
// The longest wait for one of a host's IP addresses, in milliseconds. It leaves half of the longest connect timeout for the others.
const MAX_IP_TIMEOUT = 5000;
// A connection counts as loaded for LOADED_FOR milliseconds after a pass of the event loop with LOADED_FROM messages.
const LOADED_FROM = 4;
const LOADED_FOR = 10;

/** The sockets that write their waiting messages when the process exits. @type {Set<NodeSocket>} */
const openSockets = new Set();

function flushAll() {
  for (const socket of openSockets) socket.flush();
}

/** @param {NodeSocket} socket */
function addOpenSocket(socket) {
  if (openSockets.size === 0) process.on('exit', flushAll);
  openSockets.add(socket);
}

/** @param {NodeSocket} socket */
function removeOpenSocket(socket) {
  openSockets.delete(socket);
  if (openSockets.size === 0) process.off('exit', flushAll);
}

/** @implements {Socket} */
class NodeSocket {
  #socket;
  #tunnel;
  /** @type {import('node:net').Socket | undefined} */
  #stream;
  /** It is undefined under Bun, whose ws does not expose its connection. @type {FrameWriter | undefined} */
  #writer;
  /** The number of messages in this pass of the event loop. Those that wait are written together at its end. */
  #inPass = 0;
  /** Whether a message of this pass was written at once. */
  #wroteInPass = false;
  /** Until when the connection counts as loaded, in the time of performance.now. */
  #loadedUntil = -Infinity;
  #endPass = () => {
    if (this.#inPass >= LOADED_FROM) this.#loadedUntil = performance.now() + LOADED_FOR;
    this.#inPass = 0;
    this.#wroteInPass = false;
    this.flush();
  };
  /** About how many bytes were sent since the last READ_PING. */
  #unread = 0;
  /** Counts the frames that have arrived. It shows activity under Bun, whose sockets do not count bytes. */
  #frames = 0;
  #caughtUp = Promise.resolve();
  #onCaughtUp = () => {};
  /** The header Retry-After of a refused handshake. @type {string | undefined} */
  #retryAfter;

  /**
   * @param {string} address
   * @param {string} protocol
   * @param {Record<string, string>} headers
   * @param {object | undefined} tls
   * @param {Tunnel | undefined} tunnel
   * @param {SocketListener} listener
   * @param {number} timeoutFactor
   */
  constructor(address, protocol, headers, tls, tunnel, listener, timeoutFactor) {
    this.#tunnel = tunnel;
    /** @type {object | undefined} */
    const transport = tunnel ? { createConnection: tunnel.open.bind(tunnel) } : tls;
    const options = {
      ...transport,
      headers,
      perMessageDeflate: false,
      maxPayload: 0,
      // Routers keep pinging a busy callee, and by default ws ends a connection on which 60 pongs wait to be sent.
      maxPendingAutoPongs: 0,
      autoSelectFamilyAttemptTimeout: ipTimeout(timeoutFactor),
      finishRequest: (/** @type {import('node:http').ClientRequest} */ request) => {
        request.on('response', (response) => {
          this.#retryAfter = response.headers['retry-after'];
        });
        request.end();
      },
    };
    this.#socket = new WebSocket(address, [protocol], options);
    this.#socket.on('upgrade', (response) => {
      this.#stream = response.socket;
      if (!process.versions.bun) this.#writer = new FrameWriter(response.socket);
    });
    this.#socket.on('open', () => addOpenSocket(this));
    this.#socket.on('close', () => removeOpenSocket(this));
    this.#socket.on('open', listener.onOpen);
    this.#socket.on('message', (data, isBinary) => {
      this.#frames++;
      listener.onMessage(isBinary ? /** @type {Buffer} */ (data) : data.toString());
    });
    this.#socket.on('ping', () => this.#frames++);
    this.#socket.on('pong', (data) => {
      this.#frames++;
      if (data.toString() === READ_PING) this.#onCaughtUp();
    });
    this.#socket.on('error', (error) => {
      const failure = { timedOut: suggestsSlowLink(error), retryAfter: this.#retryAfter ?? tunnel?.retryAfter };
      listener.onClose(describeFailure(error, Boolean(tls) && !this.#stream), failure);
    });
    this.#socket.on('close', (code, reason) => listener.onClose(`the connection was closed (${`${code} ${reason}`.trim()})`));
  }

  get isOpen() {
    return this.#socket.readyState === WebSocket.OPEN;
  }

  get activity() {
    return (this.#stream?.bytesRead ?? 0) + this.#frames;
  }

  get backlog() {
    return this.#socket.bufferedAmount + (this.#writer?.pending ?? 0);
  }

  /**
   * Writes the first message of a pass at once, since the program may block next. Under load, that would double the system calls.
   * @param {Encoded} message
   * @param {boolean} mayWait
   */
  send(message, mayWait = false) {
    if (!this.#writer) {
      const data = typeof message === 'string' ? message : Buffer.concat(message);
      this.#unread += data.length;
      this.#socket.send(data);
      return;
    }
    this.#unread += this.#writer.add(message);
    if (this.#inPass === 0) process.nextTick(this.#endPass);
    this.#inPass++;
    if (this.#wroteInPass || (mayWait && (this.#inPass > 1 || performance.now() < this.#loadedUntil))) return;
    this.#wroteInPass = true;
    this.#writer.flush();
  }

  flush() {
    if (this.isOpen) this.#writer?.flush();
  }

  awaitRouter() {
    if (this.#unread > MAX_UNREAD && this.isOpen) {
      this.#unread = 0;
      this.flush();
      this.#socket.ping(READ_PING);
      this.#caughtUp = new Promise((resolve) => {
        this.#onCaughtUp = resolve;
        setTimeout(resolve, READ_WAIT).unref();
      });
    }
    return this.#caughtUp;
  }

  close() {
    this.#onCaughtUp();
    this.flush();
    this.#socket.terminate();
    this.#tunnel?.cancel();
  }

  ping() {
    this.#socket.ping();
  }

  /** @param {boolean} reading */
  setReading(reading) {
    if (reading) this.#socket.resume();
    else this.#socket.pause();
  }
}

/**
 * Returns the milliseconds after which Node.js abandons an IP address that is not the host's last, or undefined for its default. That
 * default, 500, is less than a round trip of a slow link.
 * @param {number} timeoutFactor
 */
function ipTimeout(timeoutFactor) {
  if (timeoutFactor === 1) return undefined;
  const standard = getDefaultAutoSelectFamilyAttemptTimeout();
  return Math.max(standard, Math.min(Math.round(standard * timeoutFactor), MAX_IP_TIMEOUT));
}

/**
 * Reports whether Node.js has abandoned an IP address of the router or of the proxy, and no other address has answered. A refusal in time
 * shows that the link is fast, and that the abandoned address is dead.
 * @param {Error} error
 */
function suggestsSlowLink(error) {
  const original = error.cause ?? error;
  const codes = original instanceof AggregateError ? original.errors.map((each) => each.code) : [];
  return codes.includes('ETIMEDOUT') && !codes.includes('ECONNREFUSED');
}

/**
 * @param {NodeJS.ErrnoException} error
 * @param {boolean} dialingTls
 */
function describeFailure({ message, code }, dialingTls) {
  if (dialingTls && NO_TLS.test(message)) return `${message.trim()} (the port may not use TLS)`;
  return message || text(code);
}

/**
 * Returns the function that opens sockets. The TLS files are read now to report errors early, and again for each connection because
 * certificates are rotated.
 * @type {Platform['dialer']}
 */
function dialer(options, env, protocol) {
  const files = {
    ca: options.caFile || env.WAMP_CA_FILE,
    cert: options.certFile || env.WAMP_CERT_FILE,
    key: options.keyFile || env.WAMP_KEY_FILE,
  };
  checkTls(files);
  const servername = options.serverName || env.WAMP_SERVER_NAME || undefined;
  const proxy = options.proxy === undefined ? readProxy('WAMP_PROXY', env.WAMP_PROXY) : readProxy('proxy', options.proxy);
  return (address, headers, listener, timeoutFactor) => {
    const tls = address.startsWith('wss:') ? { ...readTls(files), servername } : undefined;
    return new NodeSocket(address, protocol, inUtf8(headers), tls, proxy && new Tunnel(proxy, tls), listener, timeoutFactor);
  };
}

/**
 * Returns headers whose values arrive as UTF-8. Node.js writes one byte for each character.
 * @param {Record<string, string>} headers
 */
function inUtf8(headers) {
  return Object.fromEntries(Object.entries(headers).map(([name, value]) => [name, Buffer.from(value).toString('latin1')]));
}

/** @param {TlsFiles} files */
function readTls(files) {
  return { ca: read('WAMP_CA_FILE', files.ca), cert: read('WAMP_CERT_FILE', files.cert), key: read('WAMP_KEY_FILE', files.key) };
}

/** @param {TlsFiles} files */
function checkTls(files) {
  if (!files.cert !== !files.key) throw new TypeError('WAMP_CERT_FILE and WAMP_KEY_FILE must be set together');
  const { ca, cert, key } = readTls(files);
  if (ca && !ca.includes('CERTIFICATE-----')) throw new TypeError(`WAMP_CA_FILE: ${files.ca} has no certificate in PEM format`);
  try {
    if (cert) createSecureContext({ cert, key });
  } catch (error) {
    throw new TypeError(`WAMP_CERT_FILE and WAMP_KEY_FILE: ${text(error)}`, { cause: error });
  }
}

module.exports = { dialer };
