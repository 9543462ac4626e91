// The state of a Service, and the program's listeners.
'use strict';
const { trace } = require('./errors');

/** @import { Logger, State, StateListener } from '..' */

class StateHolder {
  /** @type {State} */
  state = 'stopped';
  /** @type {string | undefined} */
  refusal;

  /** An entry for each call of listen, so that one function can be added twice. @type {Set<{listener: StateListener}>} */
  #entries = new Set();
  #logger;

  /** @param {Logger} logger */
  constructor(logger) {
    this.#logger = logger;
  }

  /** @param {StateListener} listener */
  listen(listener) {
    const entry = { listener };
    this.#entries.add(entry);
    return () => void this.#entries.delete(entry);
  }

  /**
   * Sets the state. Listeners run in a later microtask, so that a listener that starts or stops the Service finds it consistent.
   * @param {State} state
   * @param {string} [refusal]
   */
  set(state, refusal) {
    if (state === this.state && refusal === this.refusal) return;
    this.state = state;
    this.refusal = refusal;
    for (const entry of this.#entries) {
      Promise.resolve()
        .then(() => this.#entries.has(entry) && entry.listener.call(null, state, refusal))
        .catch((error) => this.#logger.error(`a listener of onState failed: ${trace(error)}`));
    }
  }
}

module.exports = { StateHolder };
