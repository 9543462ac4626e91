// Runs the function of Service.whileActive once, from its load to its save.
'use strict';
const { Flag, waitAny } = require('./flag');
const { scopes } = require('./scope');

/** @import { StateFunction } from '..' */

class Tenure {
  loaded = new Flag();
  ended = new Flag();
  saving = false;
  /** Why the load, the save or the clean-up has failed. @type {{error: unknown} | undefined} */
  failure;

  #loss = new AbortController();
  /** Set when the function has to save or to clean up. */
  #resumed = new Flag();

  /**
   * @param {StateFunction} state
   * @param {number} term
   * @param {object} owner
   */
  constructor(state, term, owner) {
    /** The value of Service.term in the function. */
    this.term = term;
    const tenure = this;
    const scope = {
      owner,
      get term() {
        return tenure.term;
      },
    };
    void scopes.run(scope, () => this.#run(state));
  }

  get dropped() {
    return this.#loss.signal.aborted;
  }

  save() {
    this.saving = true;
    this.#resumed.set();
  }

  /** Aborts the function's signal, and ends it at its yield. */
  drop() {
    this.#loss.abort();
    this.#resumed.set();
  }

  /** @param {StateFunction} state */
  async #run(state) {
    try {
      const steps = state.call(null, { signal: this.#loss.signal });
      try {
        if ((await steps.next()).done) throw new Error('whileActive has returned without a yield');
        this.loaded.set();
        await waitAny([this.#resumed]);
        if (!this.dropped && !(await steps.next()).done) throw new Error('whileActive has yielded twice');
      } finally {
        await steps.return();
      }
    } catch (/** @type {any} */ error) {
      if (!this.dropped || error?.name !== 'AbortError') this.failure = { error };
    }
    this.ended.set();
  }
}

/** @param {unknown} state */
function checkStateFunction(state) {
  if (!/^(Async)?GeneratorFunction$/.test(Object(state)[Symbol.toStringTag])) {
    throw new TypeError('whileActive takes a generator function (async function*) that loads, yields once, and saves');
  }
}

exports.Tenure = Tenure;
exports.checkStateFunction = checkStateFunction;
