// Keeps the order of the requests that wait for a session.
'use strict';
const { Flag } = require('./flag');

/** A request gets a ticket when it is made, and keeps it for its repeats. */
class Line {
  #lastTicket = 0;
  /** By ticket. @type {Map<number, Flag>} */
  #waiting = new Map();

  get empty() {
    return this.#waiting.size === 0;
  }

  nextTicket() {
    return ++this.#lastTicket;
  }

  /**
   * Returns the flag that wake sets for a request.
   * @param {number} ticket
   */
  enter(ticket) {
    const woken = new Flag();
    this.#waiting.set(ticket, woken);
    return woken;
  }

  /**
   * Removes a request one microtask later. Its task goes on right after that, so no new request finds the line empty too early.
   * @param {number} ticket
   */
  leave(ticket) {
    void Promise.resolve().then(() => this.#waiting.delete(ticket));
  }

  /** Wakes the requests in the order of their tickets. */
  wake() {
    for (const [, woken] of [...this.#waiting].sort(([a], [b]) => a - b)) woken.set();
  }
}

module.exports = { Line };
