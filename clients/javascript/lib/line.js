// Keeps the order of the requests that wait for a session.
'use strict';
const { Flag } = require('./flag');

/** The requests that wait for a session. Each gets a sequence number when it is made, and keeps it for its retries. */
class Line {
  #lastTicket = 0;
  /** Maps the sequence number of each waiting request to the flag that wakes it. @type {Map<number, Flag>} */
  #waiting = new Map();

  get empty() {
    return this.#waiting.size === 0;
  }

  nextTicket() {
    return ++this.#lastTicket;
  }

  /**
   * Adds a request to the queue, and returns the flag that wake() sets for it.
   * @param {number} ticket
   */
  enter(ticket) {
    const woken = new Flag();
    this.#waiting.set(ticket, woken);
    return woken;
  }

  /**
   * Removes a request one microtask later, just before its task resumes, so that no new request finds the queue empty too early.
   * @param {number} ticket
   */
  leave(ticket) {
    void Promise.resolve().then(() => this.#waiting.delete(ticket));
  }

  /** Wakes the requests in the order of their sequence numbers. */
  wake() {
    for (const [, woken] of [...this.#waiting].sort(([a], [b]) => a - b)) woken.set();
  }
}

module.exports = { Line };
