// Keeps a session open with one of the routers.
'use strict';
const { text } = require('./errors');
const { Flag, waitAny } = require('./flag');
const { platform } = require('./node/index');
const { Session } = require('./session');

/** @import { Settings } from './settings' */

const MAX_CONNECT_TIMEOUT = 10_000;
const JOIN_TIMEOUT = 15_000;
const LEAVE_TIMEOUT = 2000;
// The last requests of a stopping service wait this long for a session: enough to change to another router.
const FINISHING_TIMEOUT = 2000;
const FIRST_BACKOFF = 50;
const MAX_BACKOFF = 1000;

class Connection {
  failure = 'no router has answered yet';

  #settings;
  #serve;
  #firstTimeout;
  #connectTimeout;
  /** The latest session, which may not have joined yet. @type {Session | undefined} */
  #session;
  #joined = new Flag();
  #finishing = new Flag();
  #leaving = new Flag();
  /** The last failure of each address since the last session. @type {Map<string, string>} */
  #logged = new Map();

  /**
   * @param {Settings} settings
   * @param {(session: Session) => Promise<void>} serve runs in each session, and returns when that has ended
   */
  constructor(settings, serve) {
    this.#settings = settings;
    this.#serve = serve;
    // In order, a slow address is waited for, so that a later one does not overtake it.
    const hurry = settings.spread || settings.addresses.length === 1;
    this.#firstTimeout = hurry ? settings.redialAfter : Math.max(settings.redialAfter, MAX_CONNECT_TIMEOUT);
    this.#connectTimeout = this.#firstTimeout;
  }

  /** The open session, if there is one. */
  get session() {
    return this.#session?.joined.isSet && !this.#session.ended.isSet ? this.#session : undefined;
  }

  /** The open session, unless new requests have to wait for a sign of its router. */
  get usable() {
    const session = this.session;
    return session?.inDoubt ? undefined : session;
  }

  /** The limit in the latest session. */
  get maxMessageSize() {
    return (this.#session ?? this.#settings).maxMessageSize;
  }

  /**
   * Returns the usable session, or undefined if there is none within the timeout.
   * @param {number} timeout
   * @param {Flag} canceled ends the wait
   */
  async wait(timeout, canceled = new Flag()) {
    const deadline = performance.now() + timeout;
    if (!this.usable) {
      await this.#waitUntil(deadline, [this.#finishing, this.#leaving, canceled]);
      await this.#waitUntil(Math.min(deadline, performance.now() + FINISHING_TIMEOUT), [this.#leaving, canceled]);
    }
    return this.usable;
  }

  /** Limits each wait for a session, so that a service without a router stops soon. */
  shortenWaits() {
    this.#finishing.set();
  }

  /**
   * @param {number} deadline
   * @param {Flag[]} interrupts
   */
  async #waitUntil(deadline, interrupts) {
    while (!this.usable && performance.now() < deadline && !interrupts.some((flag) => flag.isSet)) {
      this.#joined.clear();
      await waitAny([this.#joined, ...interrupts], deadline - performance.now());
    }
  }

  /** Connects and reconnects until leave is called. */
  async run() {
    let backoff = FIRST_BACKOFF;
    let lost;
    for (;;) {
      const order = attemptOrder(this.#settings.addresses, this.#settings.spread, lost);
      let stable = false;
      for (const address of order) {
        if (this.#leaving.isSet) return;
        stable = (await this.#attempt(address)) > MAX_BACKOFF;
        if (stable) {
          this.#connectTimeout = this.#firstTimeout;
          lost = address;
          break;
        }
        await waitAny([this.#leaving], backoff * Math.random());
      }
      backoff = stable ? FIRST_BACKOFF : Math.min(2 * backoff, MAX_BACKOFF);
    }
  }

  /** Ends the session with GOODBYE, whose answer shows that the router has read all results. */
  async leave() {
    this.#leaving.set();
    const session = this.session;
    if (session) {
      session.leave();
      await waitAny([session.ended], LEAVE_TIMEOUT);
    }
    this.#session?.end('the service has stopped');
  }

  /**
   * Runs one session to its end, and returns for how many milliseconds it was open.
   * @param {string} address
   */
  async #attempt(address) {
    let lasted = 0;
    try {
      const session = new Session(address, this.#settings);
      this.#session = session;
      lasted = await this.#keep(address, session);
      this.failure = `${address}: ${session.cause}`;
    } catch (error) {
      this.failure = `${address}: ${text(error)}`;
      this.#session?.end(this.failure);
    }
    if (!this.#leaving.isSet && this.#logged.get(address) !== this.failure) {
      this.#settings.logger.warn(`not connected: ${this.failure}`);
      this.#logged.set(address, this.failure);
    }
    return lasted;
  }

  /**
   * @param {string} address
   * @param {Session} session
   */
  async #keep(address, session) {
    const began = performance.now();
    await waitAny([session.connected, session.ended], this.#connectTimeout);
    if (!session.connected.isSet && !session.ended.isSet) {
      session.end('no answer');
      const longer = Math.min(1.5 * this.#connectTimeout, MAX_CONNECT_TIMEOUT); // so that a slow line connects too
      this.#connectTimeout = Math.max(this.#connectTimeout, longer);
    }
    const connecting = performance.now() - began;
    await waitAny([session.joined, session.ended], JOIN_TIMEOUT);
    if (!session.joined.isSet) session.end(`no answer to HELLO within ${JOIN_TIMEOUT / 1000} s`);
    if (session.ended.isSet) return 0;

    this.#settings.logger.info(`connected to ${address}`);
    this.#logged.clear();
    const joined = performance.now();
    const silence = this.#settings.silenceTimeout ?? platform.silenceTimeout(session.abilities);
    session.watch(silence + connecting, () => this.#joined.set()); // longer on a slow line
    this.#joined.set();
    await this.#serve(session);
    await waitAny([session.ended]);
    return performance.now() - joined;
  }
}

/**
 * Returns the addresses for one round of attempts. The router that has just been lost comes last.
 * @param {string[]} addresses
 * @param {boolean} spread
 * @param {string | undefined} lost
 * @returns {string[]}
 */
function attemptOrder(addresses, spread, lost) {
  return addresses
    .map((address) => ({ address, rank: address === lost ? 1 : spread ? Math.random() : 0 }))
    .sort((a, b) => a.rank - b.rank)
    .map(({ address }) => address);
}

module.exports = { Connection, attemptOrder };
