// One session with one router: Autobahn's Session on a WebSocket of the package.
//
// The package is Autobahn's transport, so it sees each message. That gives it the details that Autobahn drops, such as
// _term, and lets it answer a call whose result cannot be encoded.
'use strict';
const autobahn = require('autobahn');
const { WebSocket } = require('ws');
const { CallError, INVALID_PAYLOAD, PayloadError, SessionLostError, text, trace } = require('./errors');
const { Flag } = require('./flag');
const { decode, encode } = require('./json');

/** @import { Kwargs } from '..' */
/** @import { Settings } from './settings' */

const REFUSALS = ['wamp.error.no_such_procedure', 'wamp.error.no_available_callee', 'wamp.error.unavailable'];

const HELLO = 1;
const ABORT = 3;
const ERROR = 8;
const UNSUBSCRIBED = 35;
const EVENT = 36;
const CALL = 48;
const CANCEL = 49;
const UNREGISTERED = 67;
const INVOCATION = 68;
const INTERRUPT = 69;
const YIELD = 70;

// The silence timeout is divided into this many checks.
const CHECKS = 8;

class Session {
  connected = new Flag();
  joined = new Flag();
  ended = new Flag();
  /** The router has removed a registration or subscription. */
  revoked = new Flag();
  /** Why the session has ended. */
  cause = '';
  /** The details of WELCOME. @type {Kwargs} */
  abilities = {};
  /** The INVOCATION or EVENT that Autobahn is dispatching. @type {any[]} */
  dispatched = [];
  /** The invocations without an answer, by request id. @type {Map<number, {interrupt: AbortController, procedure: string}>} */
  invocations = new Map();
  /** Set whenever an invocation is answered, or the session ends. */
  answered = new Flag();

  /** The router has executed none of the calls that were open at the end. */
  #drained = false;
  /** @type {Set<() => void>} */
  #requests = new Set();
  #lastCall = 0;
  #logger;
  #maxMessageSize;
  #socket;
  /** @type {import('node:net').Socket | undefined} */
  #stream;
  /** @type {NodeJS.Timeout | undefined} */
  #watch;

  /**
   * @param {string} address
   * @param {Settings} settings
   */
  constructor(address, settings) {
    const { login, logger } = settings;
    const authenticator = login.authenticator();
    const tls = address.startsWith('wss:') ? { ...settings.tls(), servername: settings.serverName } : {};
    this.#logger = logger;
    this.#maxMessageSize = settings.maxMessageSize;
    this.#socket = new WebSocket(address, ['wamp.2.json'], { ...tls, perMessageDeflate: false, maxPayload: 0 });

    const transport = {
      send: (/** @type {any[]} */ message) => this.#send(message),
      close: (/** @type {number} */ _, reason = 'the log-in failed') => this.end(reason),
      onmessage: (/** @type {any[]} */ _) => {}, // Autobahn replaces it
    };
    const onChallenge = (/** @type {any[]} */ ...[, , challenge]) => authenticator.sign?.(challenge);
    const onError = (/** @type {unknown} */ error, where = 'Autobahn failed:') => {
      if (!(error instanceof autobahn.Error)) logger.error(`${where} ${trace(error)}`);
    };
    this.autobahn = new autobahn.Session(transport, defer, onChallenge, onError, onError);
    this.autobahn.onjoin = (/** @type {Kwargs} */ details) => {
      this.abilities = details;
      this.joined.set();
    };
    this.autobahn.onleave = (/** @type {string} */ reason, /** @type {Kwargs} */ details) => {
      this.#drained = reason === 'wamp.close.drained';
      this.end(details.message ? `${reason}: ${details.message}` : reason);
    };

    this.#socket.on('upgrade', (response) => {
      this.#stream = response.socket;
    });
    this.#socket.on('open', () => {
      this.connected.set();
      const authextra = { instance: settings.instance, repeats_calls: true, ...authenticator.authextra };
      this.autobahn.join(settings.realm, [login.method], login.authid, authextra);
    });
    this.#socket.on('message', (data) => this.#receive(data.toString(), transport.onmessage));
    this.#socket.on('error', (error) => this.end(error.message || text(/** @type {any} */ (error).code)));
    this.#socket.on('close', (code, reason) => this.end(`the connection was closed (${`${code} ${reason}`.trim()})`));
  }

  /**
   * Ends the session, and fails its open requests.
   * @param {string} cause
   */
  end(cause) {
    if (this.ended.isSet) return;
    this.cause = cause;
    this.ended.set();
    clearInterval(this.#watch);
    this.#socket.terminate();
    this.autobahn._id = null; // makes isOpen false, as Autobahn's Connection does
    for (const fail of this.#requests) fail();
    this.#requests.clear();
    for (const { interrupt } of this.invocations.values()) interrupt.abort();
    this.invocations.clear();
    this.answered.set();
  }

  /**
   * Ends the session when the router has sent nothing for a time. It counts checks, which unlike a clock stop while the
   * event loop is blocked.
   * @param {number} timeout in milliseconds
   */
  watch(timeout) {
    let received = 0;
    let quiet = 0;
    this.#socket.ping(); // a busy router sends heartbeats only to clients that have pinged
    this.#watch = setInterval(() => {
      const total = this.#stream?.bytesRead ?? 0;
      quiet = total === received ? quiet + 1 : 1;
      received = total;
      if (quiet === 2) this.#socket.ping();
      if (quiet === CHECKS) this.end(`the router sent nothing for ${(timeout / 1000).toFixed(1)} s`);
    }, timeout / CHECKS);
  }

  /**
   * Records an invocation until it is answered, and returns the signal that INTERRUPT aborts.
   * @param {number} request
   * @param {string} procedure
   */
  accept(request, procedure) {
    const interrupt = this.invocations.get(request)?.interrupt ?? new AbortController();
    this.invocations.set(request, { interrupt, procedure });
    return interrupt.signal;
  }

  /** The number of bytes that wait to be sent. */
  get backlog() {
    return this.#socket.bufferedAmount;
  }

  /**
   * Settles like the request that send makes, or rejects when the session ends. Autobahn leaves it pending then.
   * @param {(session: any) => PromiseLike<any>} send
   * @param {boolean} isCall a router that has drained states nothing about other requests
   * @returns {Promise<any>}
   */
  request(send, isCall = false) {
    return new Promise((resolve, reject) => {
      if (this.#socket.readyState !== WebSocket.OPEN) {
        reject(new SessionLostError(this.cause || 'the connection is closing', true));
        return;
      }
      let answer;
      try {
        answer = send(this.autobahn);
      } catch (error) {
        reject(error instanceof PayloadError ? error.forCaller() : error);
        return;
      }
      // An answer that arrived together with GOODBYE is delivered first: its promise has settled already.
      const fail = () => queueMicrotask(() => reject(new SessionLostError(this.cause, isCall && this.#drained)));
      this.#requests.add(fail);
      answer.then(
        (result) => {
          this.#requests.delete(fail);
          resolve(result);
        },
        (error) => {
          this.#requests.delete(fail);
          reject(new CallError(error.error, error.args, error.kwargs, this.#isRefusal(error)));
        },
      );
    });
  }

  /**
   * Makes a call. Autobahn's own cancel is not used: it takes the router's answer to CANCEL for a protocol violation.
   * @param {string} uri
   * @param {any[]} args
   * @param {Kwargs} kwargs
   * @param {Kwargs} options
   * @param {(value: any) => void} [onProgress]
   */
  call(uri, args, kwargs, options, onProgress) {
    const result = this.request((session) => {
      const answer = session.call(uri, args, Object.keys(kwargs).length > 0 ? kwargs : undefined, options);
      answer.onProgress = onProgress;
      return answer;
    }, true);
    const id = this.#lastCall;
    return { result, cancel: () => this.#send([CANCEL, id, {}]) };
  }

  /** @param {{error: string, kwargs: Kwargs}} error */
  #isRefusal(error) {
    return this.abilities.x_marks_refusals === true && error.kwargs.refused_by_router === true && REFUSALS.includes(error.error);
  }

  /**
   * @param {string} data
   * @param {(message: any[]) => void} dispatch
   */
  #receive(data, dispatch) {
    if (this.ended.isSet) return;
    try {
      const message = decode(data);
      const [type, request] = message;
      if (type === ABORT) { // Autobahn expects it only before WELCOME
        this.autobahn.onleave(message[2], message[1]);
        return;
      }
      if (type === INTERRUPT) {
        this.invocations.get(request)?.interrupt.abort();
        return;
      }
      if (type === INVOCATION) this.accept(request, 'a handler'); // also one that was registered through Autobahn
      if (type === INVOCATION || type === EVENT) this.dispatched = message;
      dispatch(message);
      if ((type === UNREGISTERED || type === UNSUBSCRIBED) && request === 0) this.revoked.set();
    } catch (error) {
      this.end(`invalid message from the router: ${text(error)}`);
    } finally {
      this.dispatched = [];
    }
  }

  /** @param {any[]} message */
  #send(message) {
    if (this.#socket.readyState !== WebSocket.OPEN) return;
    const [type] = message;
    if (type === HELLO) message[2].roles = withCanceling(message[2].roles);
    if (type === CALL) this.#lastCall = message[1];
    if (type === ERROR || (type === YIELD && !message[2].progress)) {
      this.#answer(type === ERROR ? message[2] : message[1], message);
      return;
    }
    this.#socket.send(encode(message, this.#maxMessageSize));
  }

  /**
   * Sends the final answer to an invocation. It must not throw: Autobahn would leave that unhandled, and Node.js exit.
   * @param {number} request
   * @param {any[]} message
   */
  #answer(request, message) {
    let encoded;
    try {
      encoded = encode(message, this.#maxMessageSize);
    } catch (error) {
      const failure = error instanceof PayloadError ? error : new PayloadError(INVALID_PAYLOAD, 'not valid JSON');
      const cause = failure.forAnswer(this.invocations.get(request)?.procedure ?? 'a handler');
      this.#logger.error(cause);
      encoded = JSON.stringify([ERROR, INVOCATION, request, {}, failure.error, [cause]]);
    }
    this.#socket.send(encoded);
    this.invocations.delete(request);
    this.answered.set();
  }
}

/**
 * Announces that the callee takes INTERRUPT, which Autobahn itself does not.
 * @param {Kwargs} roles
 */
function withCanceling(roles) {
  return { ...roles, callee: { features: { ...roles.callee.features, call_canceling: true } } };
}

/** Returns a deferred result as Autobahn expects one. Partial results go to the promise's onProgress. */
function defer() {
  /** @type {any} */
  const deferred = { notify: (/** @type {any} */ value) => deferred.promise.onProgress?.(value) };
  deferred.promise = new Promise((resolve, reject) => Object.assign(deferred, { resolve, reject }));
  return deferred;
}

module.exports = { REFUSALS, Session };
