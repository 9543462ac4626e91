// Keeps the order of the requests that wait for a session.
'use strict';
const { Flag } = require('./flag');

/** The requests that wait for a session. Each gets a sequence number when it is made, and keeps it for its retries. */
class WaitQueue {
  #lastSequence = 0;
  /** Maps the sequence number of each waiting request to the flag that wakes it. @type {Map<number, Flag>} */
  #waiting = new Map();

  get empty() {
    return this.#waiting.size === 0;
  }

  nextSequence() {
    return ++this.#lastSequence;
  }

  /**
   * Adds a request to the queue, and returns the flag that wake() sets for it.
   * @param {number} sequence
   */
  enter(sequence) {
    const woken = new Flag();
    this.#waiting.set(sequence, woken);
    return woken;
  }

  /**
   * Removes a request one microtask later, just before its task resumes, so that no new request finds the queue empty too early.
   * @param {number} sequence
   */
  leave(sequence) {
    void Promise.resolve().then(() => this.#waiting.delete(sequence));
  }

  /** Wakes the requests that wait for a session, in the order in which they were made. */
  wake() {
    for (const [, woken] of [...this.#waiting].sort(([a], [b]) => a - b)) woken.set();
  }
}

module.exports = { WaitQueue };
