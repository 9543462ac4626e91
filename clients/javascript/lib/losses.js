// Gives the process the exit status 1 if it has lost a publication without noticing.
'use strict';
const { platform } = require('./node/index');

function ignore() {}

/**
 * The promise that Service.publish returns. It is a subclass, because a plain promise cannot notice an `await`.
 * @extends {Promise<void>}
 */
class PublishPromise extends Promise {
  /** Whether the program has awaited the promise, or attached a callback to it. */
  observed = false;
  /** Is called when observed becomes true. @type {(() => void) | undefined} */
  onObserved;

  // await, then and Promise.all all read the property constructor. If it is not Promise, they wrap this promise in further ones.
  static {
    Object.defineProperty(this.prototype, 'constructor', {
      /** @this {PublishPromise} */
      get() {
        if (!this.observed) this.onObserved?.();
        this.observed = true;
        return Promise;
      },
    });
  }

  /** @param {Promise<void>} accepted */
  static following(accepted) {
    return new PublishPromise((resolve, reject) => void accepted.then(resolve, reject));
  }

  /** Keeps a rejection from ending the process. */
  markHandled() {
    const { observed } = this;
    void this.then(undefined, ignore);
    this.observed = observed;
  }
}

/** Counts the failed publications of a Run whose promises the program ignores. */
class Losses {
  /**
   * Whether #beforeStop fails the process too. That holds for a service that was never started, and after the main function of run has
   * ended without a signal. It does not hold for a service that is stopped days after an outage.
   */
  strict = true;

  #beforeStop = 0;
  #sinceStop = 0;
  #watchesExit = false;

  /**
   * Records a failed publication, whose rejection then does not end the process. It counts until the program observes it.
   * @param {PublishPromise} outcome
   * @param {boolean} stopping whether the stop has begun
   */
  add(outcome, stopping) {
    outcome.markHandled();
    if (outcome.observed) return;
    this.#count(stopping, 1);
    outcome.onObserved = () => this.#count(stopping, -1);
    if (this.#watchesExit) return;
    this.#watchesExit = true;
    platform.atExit?.(() => (this.#sinceStop > 0 || (this.strict && this.#beforeStop > 0) ? 1 : 0));
  }

  /**
   * @param {boolean} stopping
   * @param {number} change
   */
  #count(stopping, change) {
    if (stopping) this.#sinceStop += change;
    else this.#beforeStop += change;
  }
}

module.exports = { Losses, PublishPromise };
