// Chooses the address of each attempt to connect, and the pause after a failed one.
'use strict';

const FIRST_BACKOFF = 50;
const MAX_BACKOFF = 1000;

class AddressRotation {
  #addresses;
  #spread;
  /** The addresses that this round of attempts has yet to try. @type {string[]} */
  #untried = [];
  /** @type {string | undefined} */
  #lastAddress;
  #backoff = FIRST_BACKOFF;

  /**
   * @param {string[]} addresses
   * @param {boolean} spread
   */
  constructor(addresses, spread) {
    this.#addresses = addresses;
    this.#spread = spread;
  }

  next() {
    if (this.#untried.length === 0) this.#untried = attemptOrder(this.#addresses, this.#spread, this.#lastAddress);
    return /** @type {string} */ (this.#untried.shift());
  }

  /** Records that an attempt has failed, and returns the milliseconds to wait. */
  fail() {
    const pause = this.#backoff * Math.random();
    if (this.#untried.length === 0) this.#backoff = Math.min(2 * this.#backoff, MAX_BACKOFF);
    return pause;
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

module.exports = { MAX_BACKOFF, AddressRotation, attemptOrder };
