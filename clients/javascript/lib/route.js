// Chooses the address of each attempt to connect, and the pause after a failed one.
'use strict';

const FIRST_BACKOFF = 50;
const DEFAULT_MAX_BACKOFF = 1000;
// A server sends the same Retry-After to all clients, so each waits a random time of up to this multiple of it.
const RETRY_AFTER_SPREAD = 1.5;
// A Retry-After counts as at most this fraction of maxBackoff, which leaves room for that random time.
const MAX_RETRY_AFTER_FRACTION = 0.8;

class AddressRotation {
  #addresses;
  #spread;
  #maxBackoff;
  /** The addresses that this round of attempts has yet to try. @type {string[]} */
  #untried = [];
  /** @type {string | undefined} */
  #lastAddress;
  #backoff = FIRST_BACKOFF;
  /** Maps each address that has sent Retry-After to the end of its delay, in the time of performance.now. @type {Map<string, number>} */
  #delayedUntil = new Map();

  /**
   * @param {string[]} addresses
   * @param {boolean} spread
   * @param {number} [maxBackoff] the setting, in milliseconds
   */
  constructor(addresses, spread, maxBackoff) {
    this.#addresses = addresses;
    this.#spread = spread;
    this.#maxBackoff = maxBackoff;
  }

  /** When Retry-After allows an attempt at any of the addresses. */
  get #firstAllowedAt() {
    return Math.min(...this.#addresses.map((address) => this.#delayedUntil.get(address) ?? 0));
  }

  /**
   * @param {string} address
   * @param {number} now
   */
  #isAllowed(address, now) {
    return (this.#delayedUntil.get(address) ?? 0) <= now;
  }

  /** Returns the address for the next attempt. It skips those that Retry-After delays. */
  next() {
    const now = Math.max(performance.now(), this.#firstAllowedAt); // a timer can fire a little early
    const isAllowed = (/** @type {string} */ address) => this.#isAllowed(address, now);
    this.#untried = this.#untried.filter(isAllowed);
    if (this.#untried.length === 0) this.#untried = attemptOrder(this.#addresses, this.#spread, this.#lastAddress).filter(isAllowed);
    return /** @type {string} */ (this.#untried.shift());
  }

  /**
   * Records that an attempt has failed, and returns the milliseconds to wait.
   * @param {boolean} urgent the client is moving away from a stopping router, so maxBackoff does not apply
   */
  fail(urgent = false) {
    const now = performance.now();
    const roundEnded = !this.#untried.some((address) => this.#isAllowed(address, now));
    if (this.#maxBackoff === undefined || urgent) {
      const pause = this.#backoff * Math.random();
      if (roundEnded) this.#backoff = Math.min(2 * this.#backoff, DEFAULT_MAX_BACKOFF);
      return pause;
    }
    // The setting limits the rate of attempts. So a pause is at least half of the backoff, which after a quick first round grows with each
    // attempt, however many addresses there are.
    const backoff = Math.min(this.#backoff, this.#maxBackoff);
    if (roundEnded || this.#backoff > FIRST_BACKOFF) this.#backoff = 2 * backoff;
    return Math.max(backoff * (1 - Math.random() / 2), this.#firstAllowedAt - now);
  }

  /**
   * Delays the next attempt at an address as its header Retry-After asks, but at most by maxBackoff. Without that setting it does nothing.
   * @param {string} address
   * @param {string | undefined} retryAfter
   */
  postpone(address, retryAfter) {
    if (this.#maxBackoff === undefined || retryAfter === undefined) return;
    const least = Math.min(parseRetryAfter(retryAfter), MAX_RETRY_AFTER_FRACTION * this.#maxBackoff);
    const most = Math.min(RETRY_AFTER_SPREAD * least, this.#maxBackoff);
    this.#delayedUntil.set(address, performance.now() + least + Math.random() * (most - least));
  }

  forgetDelays() {
    this.#delayedUntil.clear();
  }

  /**
   * Starts a new round of connection attempts with the initial backoff. `lost`, the last session's address, is tried last.
   * @param {string} lost
   */
  restart(lost) {
    this.#lastAddress = lost;
    this.#untried = [];
    this.#backoff = FIRST_BACKOFF;
  }
}

/**
 * Returns the milliseconds that a Retry-After asks for, in seconds or as an HTTP date (RFC 9110, 10.2.3). It returns 0 for any other text.
 * @param {string} value
 */
function parseRetryAfter(value) {
  if (/^\d+$/.test(value)) return 1000 * Number(value);
  // Date.parse accepts much that is no HTTP date, and would read the form without a time zone as local time.
  if (!/^(Mon|Tue|Wed|Thu|Fri|Sat|Sun)/.test(value)) return 0;
  const remaining = Date.parse(value.endsWith('GMT') ? value : `${value} GMT`) - Date.now();
  return remaining > 0 ? remaining : 0;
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

module.exports = { AddressRotation, attemptOrder };
