// The Session of Autobahn that service.session returns. It has no connection of its own: it uses the package's session.
'use strict';
const autobahn = require('autobahn');
const { INVALID_PAYLOAD, PayloadError, trace } = require('../errors');
const { fields, programFields } = require('../json');
const {
  CALL, CANCEL, ERROR, EVENT, GOODBYE, HELLO, INVOCATION, RESULT, SUBSCRIBE, SUBSCRIBED, UNREGISTER, UNREGISTERED, UNSUBSCRIBE,
  UNSUBSCRIBED, WELCOME, YIELD,
} = require('../messages');
const { topicKey } = require('../sharing');

/** @import { SessionAdapter } from '../platform' */
/** @import { Session } from '../session' */

// The label used instead of a URI in warnings, because YIELD and ERROR do not name their procedure.
const SOURCE = 'service.session';
// Maps a message type to the index of its arguments among the fields after the request id. Autobahn itself checks the arguments of CALL and
// PUBLISH.
const ARGS_AT = { [YIELD]: 1, [ERROR]: 2 };

/** @implements {SessionAdapter} */
class AutobahnAdapter {
  #host;
  #transport;
  /**
   * Maps the id of each subscription made through Autobahn to its topicKey. This package's own subscription to that topic, if any, has the
   * same id.
   */
  #subscriptions = new Map();
  /** The topicKey of each open SUBSCRIBE, by request. */
  #subscribing = new Map();
  /**
   * The request ids of the calls that Autobahn awaits. Autobahn forgets a canceled call, and would end the session if it got the router's
   * answer to that call.
   */
  #calls = new Set();

  /** @param {Session} host */
  constructor(host) {
    this.#host = host;
    this.#transport = {
      send: (/** @type {any[]} */ message) => this.#send(message),
      close: (/** @type {number} */ _, reason = 'Autobahn has closed the connection') => host.end(reason),
      onmessage: (/** @type {any[]} */ _) => {}, // a placeholder, which Autobahn replaces with its message handler
    };
    const onError = (/** @type {unknown} */ error, where = 'Autobahn failed:') => {
      if (!(error instanceof autobahn.Error)) host.settings.logger.error(`${where} ${trace(error)}`);
    };
    this.session = new autobahn.Session(this.#transport, defer, undefined, onError, onError);
    this.session._new_request_id = () => host.nextId();
    this.session.join(host.settings.realm);
    this.#transport.onmessage([WELCOME, host.id, host.abilities]);
  }

  /** @param {number} subscription */
  hasSubscription(subscription) {
    return this.#subscriptions.has(subscription);
  }

  /** @param {any[]} message */
  receive(message) {
    const [type] = message;
    if (type === ERROR && message[1] === CALL && !this.#calls.delete(message[2])) return;
    if (type === RESULT && !this.#calls.has(message[1])) return;
    if (type === RESULT && !message[2].progress) this.#calls.delete(message[1]);
    if (type === EVENT && !this.#subscriptions.has(message[1])) return;
    if (type === SUBSCRIBED) this.#endSubscribe(message[1], message[2]);
    if (type === ERROR && message[1] === SUBSCRIBE) this.#endSubscribe(message[2]);
    if (type === UNSUBSCRIBED && message[1] === 0 && !this.#subscriptions.delete(message[2].subscription)) return;
    // Record the invocation as open, so that a stopping service waits until Autobahn has answered it.
    if (type === INVOCATION) this.#host.invocations.set(message[1], () => {});
    this.#transport.onmessage(message);
  }

  end() {
    this.session._id = null; // makes isOpen false, as Autobahn's Connection does
  }

  /** @param {any[]} message */
  #send([type, ...rest]) {
    if (type === HELLO) return;
    this.#host.share();
    if (type === CALL) this.#calls.add(rest[0]);
    if (type === CANCEL && rest[1].mode !== 'kill') this.#calls.delete(rest[0]);
    if (type === GOODBYE) {
      this.#host.leave(rest[0], rest[1]);
    } else if (type === UNSUBSCRIBE && this.#dropSubscription(rest[1])) {
      queueMicrotask(() => this.#transport.onmessage([UNSUBSCRIBED, rest[0]]));
    } else if (type === UNREGISTER && this.#host.callees.has(rest[1])) {
      queueMicrotask(() => this.#transport.onmessage([UNREGISTERED, rest[0]]));
    } else if (type === ERROR) {
      this.#answer(ERROR, rest[1], rest.slice(2));
    } else if (type === YIELD && !rest[1].progress) {
      this.#answer(YIELD, rest[0], rest.slice(1));
    } else {
      this.#host.send(type, rest[0], programFields(rest.slice(1), this.#host.settings.warnings.inValues(SOURCE), ARGS_AT[type]));
      if (type === SUBSCRIBE) this.#beginSubscribe(rest[0], topicKey(rest[2], rest[1].match));
    }
  }

  /**
   * @param {number} request
   * @param {string} key
   */
  #beginSubscribe(request, key) {
    this.#subscribing.set(request, key);
    this.#host.openSubscribes.begin(key, request);
  }

  /**
   * @param {number} request
   * @param {number} [subscription] undefined after a refusal
   */
  #endSubscribe(request, subscription) {
    const key = this.#subscribing.get(request);
    this.#subscribing.delete(request);
    if (subscription !== undefined) this.#subscriptions.set(subscription, key);
    this.#host.openSubscribes.end(key, request);
  }

  /**
   * Removes a subscription of Autobahn, and reports whether UNSUBSCRIBE must be withheld because this package uses the same subscription
   * id, or a pending SUBSCRIBE is about to get it.
   * @param {number} subscription
   */
  #dropSubscription(subscription) {
    const key = this.#subscriptions.get(subscription);
    this.#subscriptions.delete(subscription);
    return this.#host.subscribers.has(subscription) || this.#host.openSubscribes.defer(key, subscription);
  }

  /**
   * Sends the final answer to an invocation. It must not throw: Autobahn would leave the error unhandled, and Node.js would exit.
   * @param {number} type
   * @param {number} request
   * @param {any[]} rest
   */
  #answer(type, request, rest) {
    try {
      if (type === ERROR && typeof rest[1] !== 'string') throw new PayloadError(INVALID_PAYLOAD, "the error's URI is not a string");
      const { warnings } = this.#host.settings;
      const onLoss = type === ERROR ? warnings.inErrors(SOURCE) : warnings.inValues(SOURCE);
      this.#host.send(type, request, programFields(rest, onLoss, ARGS_AT[type]));
    } catch (error) {
      const failure = error instanceof PayloadError ? error : new PayloadError(INVALID_PAYLOAD, 'not valid JSON');
      const cause = failure.forAnswer('a handler');
      this.#host.settings.logger.error(cause);
      this.#host.send(ERROR, request, fields({}, failure.error, [cause]));
    }
    this.#host.forget(request);
  }
}

/** Returns a deferred result as Autobahn expects one. Partial results go to the promise's onProgress. */
function defer() {
  /** @type {any} */
  const deferred = { notify: (/** @type {any} */ value) => deferred.promise.onProgress?.(value) };
  deferred.promise = new Promise((resolve, reject) => Object.assign(deferred, { resolve, reject }));
  return deferred;
}

module.exports = { AutobahnAdapter };
