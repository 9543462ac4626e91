// Keeps a session open with one of the routers.
//
// One session is current: it gets all new requests, and has all registrations and subscriptions.
//
// A stopping router asks a client with open calls to move to another router. The client joins there first, and then calls two meta
// procedures in the old session. wamp.session.prepare_move returns when that session holds no lease and runs only invocations with the
// handover policy Overlap. wamp.session.move returns when its calls and events have reached their receivers. New requests wait for move to
// return, so that they cannot overtake earlier ones.
//
// The old session stays open for the answers to its calls. Its router returns, unexecuted, the calls that still wait for a callee. These
// keep their sequence numbers, so they are retried before new requests, but wait until the new session is set up: see hold.js.
'use strict';
const { text } = require('./errors');
const { Flag, waitAny } = require('./flag');
const { fetchHeaders } = require('./headers');
const { WaitQueue } = require('./waitqueue');
const { CALL } = require('./messages');
const { platform } = require('./node/index');
const { redact } = require('./passwords');
const { AddressRotation } = require('./route');
const { Session } = require('./session');
const { renewToken } = require('./tokens');

/** @import { Settings } from './settings' */

const MAX_CONNECT_TIMEOUT = 10_000;
// Each attempt to connect that times out lengthens the timeouts of the next one by this factor, in case the network is slow.
const TIMEOUT_GROWTH = 1.5;
// From this factor on, the wait for one IP address starts over, because dead addresses may use up the longest connect timeout.
const MAX_TIMEOUT_FACTOR = 20;
// After a session that has lasted for this many milliseconds, the client reconnects without a pause.
const STABLE_AFTER = 1000;
const JOIN_TIMEOUT = 15_000;
const LEAVE_TIMEOUT = 2000;
// The milliseconds for which a stopping service's remaining requests wait for a session: enough to reconnect to another router.
const FINISHING_TIMEOUT = 2000;
// Matches the ABORT reasons that mean a temporary problem of the router, and not a rejection of the client's credentials.
const TEMPORARY_ABORT = /^wamp\.(close\.|error\.(authentication_failed|unavailable|system_shutdown)$)/;
// Matches the cause of a session that a router has ended at its planned stop.
const PLANNED_STOP = /^wamp\.close\.(drained|system_shutdown)/;

class Connection {
  failure = 'no router has answered yet';
  waitQueue = new WaitQueue();

  #settings;
  #serve;
  #firstTimeout;
  #connectTimeout;
  /**
   * The factor for the platform's wait for each IP address. It grows only if a longer #connectTimeout cannot help. If both grew together,
   * dead addresses would use up each attempt.
   */
  #timeoutFactor = 1;
  #onOffline;
  #rotation;
  /** The current session, or the last one. @type {Session | undefined} */
  #session;
  /** All sessions that have not ended, including those that are still joining or have moved. @type {Set<Session>} */
  #sessions = new Set();
  #finishing = new Flag();
  #leaving = new Flag();
  /**
   * Maps each address to its last logged connection failure since the last session, to avoid repeated log lines.
   * @type {Map<string, string>}
   */
  #loggedFailures = new Map();
  /** Maps each address whose last attempt ended in a refused log-in to the error URI. @type {Map<string, string>} */
  #refusals = new Map();

  /**
   * @param {Settings} settings
   * @param {(session: Session) => Promise<void>} serve runs for each session that becomes current, and returns when the session has moved
   *   or ended
   * @param {() => void} onOffline is called when the current session has ended, or an attempt to replace it has failed
   */
  constructor(settings, serve, onOffline) {
    this.#settings = settings;
    this.#serve = serve;
    this.#onOffline = onOffline;
    this.#rotation = new AddressRotation(settings.addresses, settings.spread, settings.maxBackoff);
    // With the option spread off, the addresses are in order of preference. Use a long connect timeout then, so that a preferred but slow
    // address is not skipped.
    const anyOrder = settings.spread || settings.addresses.length === 1;
    this.#firstTimeout = anyOrder ? settings.redialAfter : Math.max(settings.redialAfter, MAX_CONNECT_TIMEOUT);
    this.#connectTimeout = this.#firstTimeout;
  }

  /** The current session, if there is one. */
  get session() {
    return this.#session?.retired.isSet ? undefined : this.#session;
  }

  /**
   * The current session, or undefined while the client is changing routers, or the router has not answered since the browser page was
   * suspended.
   */
  get usable() {
    const session = this.session;
    return session?.moving || session?.mayBeDead ? undefined : session;
  }

  /** The usable session, or undefined if earlier requests are still waiting, which a new request must not overtake. */
  get usableNow() {
    return this.waitQueue.empty ? this.usable : undefined;
  }

  /** The error URI with which a router has refused the log-in. A failure to reach another address does not clear it. */
  get refusal() {
    return [...this.#refusals.values()].at(-1);
  }

  /** The address of the router that gets a new request, or undefined while that is not known. */
  get address() {
    const { addresses } = this.#settings;
    return this.session?.address ?? (addresses.length === 1 ? addresses[0] : undefined);
  }

  /** The message size limit of the latest session in bytes, or the configured limit before the first session. */
  get maxMessageSize() {
    return (this.#session ?? this.#settings).maxMessageSize;
  }

  /**
   * Returns the usable session, or undefined if there is none within the timeout.
   * @param {number} timeout
   * @param {Flag} canceled ends the wait
   * @param {number} sequence waiting requests resume in the order of these numbers
   * @param {unknown} [ending] a session that has returned the request unexecuted, and is not used again
   */
  async wait(timeout, canceled = new Flag(), sequence = this.waitQueue.nextSequence(), ending) {
    const suitable = () => (this.usable === ending ? undefined : this.usable);
    const woken = this.waitQueue.enter(sequence);
    let deadline = performance.now() + timeout;
    // A session is available, so wait only until the requests that were woken earlier have resumed.
    if (suitable()) woken.set();
    do {
      if (this.#finishing.isSet) deadline = Math.min(deadline, performance.now() + FINISHING_TIMEOUT);
      await waitAny([woken, this.#leaving, canceled], deadline - performance.now());
      woken.clear();
    } while (!suitable() && performance.now() < deadline && !this.#leaving.isSet && !canceled.isSet);
    this.waitQueue.leave(sequence);
    // Yield, or a program that makes requests in a loop would block the event loop.
    if (this.#leaving.isSet && !suitable()) await platform.yieldToLoop();
    return suitable();
  }

  /** Limits each wait for a session, so that a service without a router stops soon. */
  shortenWaits() {
    this.#finishing.set();
    this.waitQueue.wake();
  }

  /** Connects and reconnects until leave is called. */
  async run() {
    /** @type {Session | undefined} */
    let successor;
    while (!this.#leaving.isSet) {
      const session = successor ?? (await this.#join());
      const began = performance.now();
      successor = session && (await this.#runSession(session));
      if (session && this.#wasStable(session, performance.now() - began)) {
        this.#connectTimeout = this.#firstTimeout;
        this.#timeoutFactor = 1;
        this.#rotation.restart(session.address);
      } else {
        await waitAny([this.#leaving], this.#rotation.fail());
      }
    }
  }

  /**
   * Reports whether a session resets the backoff. With maxBackoff it must have lasted that long, unless its router has stopped. Otherwise
   * a fleet whose sessions stall after the log-in would reconnect without pauses.
   * @param {Session} session
   * @param {number} duration in milliseconds
   */
  #wasStable(session, duration) {
    if (session.routerStopping.isSet) return true;
    const maxBackoff = PLANNED_STOP.test(session.cause) ? 0 : (this.#settings.maxBackoff ?? 0);
    return duration > Math.max(STABLE_AFTER, maxBackoff);
  }

  /** Ends the sessions with GOODBYE, whose answer shows that the router has read all results. */
  async leave() {
    this.#leaving.set();
    await Promise.all([...this.#sessions].map(async (session) => {
      if (session.joined.isSet) {
        session.leave();
        await waitAny([session.ended], LEAVE_TIMEOUT);
      }
      session.end('the service has stopped');
    }));
  }

  /**
   * Makes one attempt at the next address, and returns the session if it has joined.
   * @param {Session} [predecessor] the session to replace in a move. It still works, so a failure is not reported, and
   *   Retry-After is ignored
   */
  async #join(predecessor) {
    const address = this.#rotation.next();
    const report = (/** @type {string} */ cause, /** @type {string | undefined} */ aborted) => {
      if (!predecessor) this.#fail(address, cause, aborted && !TEMPORARY_ABORT.test(aborted) ? aborted : undefined);
    };
    let session;
    try {
      let { headers } = this.#settings;
      // The program's headers function runs outside the connect timeout, because a token issuer may need longer.
      if (typeof headers === 'function') headers = await fetchHeaders(headers, JOIN_TIMEOUT, this.#leaving);
      if (this.#leaving.isSet) return undefined; // leave() has already run, and would not close a session opened now
      session = new Session(address, headers, this.#settings, predecessor?.id, this.#timeoutFactor);
    } catch (error) {
      report(text(error), undefined);
      return undefined;
    }
    this.#track(session);
    const connecting = await this.#awaitWelcome(session);
    if (session.ended.isSet) {
      if (!predecessor) this.#rotation.postpone(address, session.dialFailure?.retryAfter);
      report(session.cause, session.joined.isSet ? undefined : session.aborted);
      return undefined;
    }
    const silence = this.#settings.silenceTimeout ?? platform.silenceTimeout(session.abilities);
    // Extend the silence timeout by the time that connecting took, to allow for a slow network.
    session.watch(silence + connecting, () => this.waitQueue.wake());
    void renewToken(session);
    return session;
  }

  /** @param {Session} session */
  #track(session) {
    this.#sessions.add(session);
    void waitAny([session.ended]).then(() => this.#sessions.delete(session));
  }

  /**
   * Waits until a session has joined or ended, and returns the milliseconds that its connection took.
   * @param {Session} session
   */
  async #awaitWelcome(session) {
    const began = performance.now();
    await waitAny([session.connected, session.ended], this.#connectTimeout);
    const timedOut = session.dialFailure?.timedOut;
    if (!session.connected.isSet && (!session.ended.isSet || timedOut)) {
      session.end('no answer');
      if (timedOut || this.#connectTimeout >= MAX_CONNECT_TIMEOUT) {
        this.#timeoutFactor = this.#timeoutFactor < MAX_TIMEOUT_FACTOR ? TIMEOUT_GROWTH * this.#timeoutFactor : 1;
      }
      const longer = Math.min(TIMEOUT_GROWTH * this.#connectTimeout, MAX_CONNECT_TIMEOUT);
      this.#connectTimeout = Math.max(this.#connectTimeout, longer);
    }
    const connecting = performance.now() - began;
    await waitAny([session.joined, session.ended], JOIN_TIMEOUT);
    if (!session.joined.isSet) session.end(`no answer to HELLO within ${JOIN_TIMEOUT / 1000} s`);
    return connecting;
  }

  /**
   * @param {string} address
   * @param {string} cause
   * @param {string} [refusal]
   */
  #fail(address, cause, refusal) {
    this.failure = `${redact(address)}: ${redact(cause)}`; // a browser's error may quote the address
    this.#refusals.delete(address);
    if (refusal) this.#refusals.set(address, refusal);
    if (this.#leaving.isSet) return;
    if (this.#loggedFailures.get(address) !== this.failure) this.#settings.logger.warn(`not connected: ${this.failure}`);
    this.#loggedFailures.set(address, this.failure);
    this.#onOffline();
  }

  /**
   * Makes a session current until it has ended or the client has moved to another router. It returns the replacement session, if any.
   * @param {Session} session
   */
  async #runSession(session) {
    this.#settings.logger.info(`connected to ${redact(session.address)}`);
    this.#loggedFailures.clear();
    this.#refusals.clear();
    if (this.#session?.moving) session.hold.begin();
    this.#session = session;
    this.waitQueue.wake();
    const moving = this.#move(session);
    await this.#serve(session).catch((error) => session.end(text(error)));
    session.hold.end();
    await waitAny([session.retired]);
    if (session.ended.isSet) this.#fail(session.address, session.cause);
    const successor = await moving;
    if (successor?.ended.isSet) this.#fail(successor.address, successor.cause);
    return successor?.ended.isSet ? undefined : successor;
  }

  /**
   * Waits until the session's router announces its stop, and then moves to another router. It returns the new session, if one has joined,
   * and may return while the old session is still current.
   * @param {Session} session
   */
  async #move(session) {
    await waitAny([session.routerStopping, session.ended]);
    // An earlier Retry-After must not delay the move away from a stopping router.
    if (session.routerStopping.isSet || PLANNED_STOP.test(session.cause)) this.#rotation.forgetDelays();
    // A session that the program uses through Autobahn does not move to another router. Autobahn would report the old session as open, long
    // after its handlers and testaments had ended.
    const mayMove = () => !session.ended.isSet && !session.shared && !this.#finishing.isSet && !this.#leaving.isSet;
    if (!mayMove()) return undefined;
    this.#rotation.restart(session.address);
    let successor = await this.#join(session);
    while (!successor) {
      await waitAny([session.ended, this.#leaving], this.#rotation.fail(true));
      if (!mayMove()) return undefined;
      successor = await this.#join(session);
    }
    try {
      await session.request(CALL, [{}, 'wamp.session.prepare_move']).answer;
      this.failure = `${redact(session.address)}: the router is stopping`;
      session.moving = true;
      await session.request(CALL, [{}, 'wamp.session.move']).answer;
      session.retire();
    } catch {
      // The move to another router has failed. The old session stays current until it ends, and the new session then replaces it.
      session.moving = false;
      this.waitQueue.wake();
    }
    return successor;
  }
}

exports.Connection = Connection;
