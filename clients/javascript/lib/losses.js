// Gives the process the exit status 1 if it has lost a publication, an event or its state without noticing.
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

/** Counts the failed publications of a Run whose promises the program ignores, and the drops of events that no onGap reports. */
class Losses {
  /**
   * Whether #inServer fails the process too. That holds for a service that was never started, and after the main function of run has
   * ended without a signal. It does not hold for a service that is stopped days after an outage.
   */
  strict = true;

  /** The publications lost before the stop, in a process that handles stop signals. */
  #inServer = 0;
  /** All other losses. A process that handles no stop signal reaches its exit only by ending on its own, as a script does. */
  #fatal = 0;
  #watchesExit = false;

  /**
   * Records a failed publication, whose rejection then does not end the process. It counts until the program observes it.
   * @param {PublishPromise} outcome
   * @param {boolean} stopping whether the stop has begun
   */
  add(outcome, stopping) {
    outcome.markHandled();
    if (outcome.observed) return;
    outcome.onObserved = this.#count(stopping || !platform.handlesSignals?.());
  }

  /** Records that a handler without onGap has begun to lose events because its queue is full, or that a stop has lost state or events. */
  addDrop() {
    this.#count(true);
  }

  /**
   * Counts a loss, and returns a function that takes it back.
   * @param {boolean} fatal whether it fails the process regardless of strict
   */
  #count(fatal) {
    if (!this.#watchesExit) platform.atExit?.(() => (this.#fatal > 0 || (this.strict && this.#inServer > 0) ? 1 : 0));
    this.#watchesExit = true;
    if (fatal) {
      this.#fatal++;
      return () => void this.#fatal--;
    }
    this.#inServer++;
    return () => void this.#inServer--;
  }
}

exports.Losses = Losses;
exports.PublishPromise = PublishPromise;
