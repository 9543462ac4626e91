// One timer for the deadlines of all open calls. A timer for each would be a large part of a small call's cost.
'use strict';
const { MAX_DELAY } = require('./flag');

/** @typedef {{uri: string, expire(): void}} OpenCall */

class Deadlines {
  /** Maps each open call to its deadline, in the time of performance.now. @type {Map<OpenCall, number>} */
  #deadlines = new Map();
  /** When #timer fires, which is never after the first deadline. */
  #next = Infinity;
  /** @type {any} */
  #timer;

  /** The procedures that have an open call or stream, sorted. */
  get uris() {
    return [...new Set([...this.#deadlines.keys()].map((call) => call.uri))].sort();
  }

  /**
   * @param {OpenCall} entry
   * @param {number} deadline
   */
  set(entry, deadline) {
    this.#deadlines.set(entry, deadline);
    if (deadline < this.#next) this.#arm(deadline);
  }

  /** @param {OpenCall} entry */
  delete(entry) {
    this.#deadlines.delete(entry);
  }

  /** Stops the timer, which would keep the process alive. */
  close() {
    this.#arm(Infinity);
  }

  /** @param {number} deadline */
  #arm(deadline) {
    clearTimeout(this.#timer);
    this.#next = deadline;
    if (deadline < Infinity) this.#timer = setTimeout(() => this.#fire(), Math.min(Math.max(1, deadline - performance.now()), MAX_DELAY));
  }

  #fire() {
    const now = performance.now();
    let next = Infinity;
    for (const [entry, deadline] of this.#deadlines) {
      if (deadline > now) {
        next = Math.min(next, deadline);
        continue;
      }
      this.#deadlines.delete(entry);
      entry.expire();
    }
    this.#arm(next);
  }
}

exports.Deadlines = Deadlines;
