// A condition that tasks can wait for.
'use strict';

// The longest delay of a timer, about 24.8 days. With a longer one, a timer fires at once.
const MAX_DELAY = 2 ** 31 - 1;

/** A boolean that waitAny can wait for. Unlike a promise in Promise.race, it retains no memory for a finished wait. */
class Flag {
  isSet = false;
  /** The callbacks of pending waits. The set is created lazily, because most flags never need it. @type {Set<() => void> | undefined} */
  waiters;

  set() {
    this.isSet = true;
    if (!this.waiters?.size) return;
    for (const wake of [...this.waiters]) wake();
  }

  clear() {
    this.isSet = false;
  }
}

/**
 * Resolves when one of the flags is set, or the timeout has passed.
 * @param {Flag[]} flags
 * @param {number} milliseconds
 * @returns {Promise<void>}
 */
function waitAny(flags, milliseconds = Infinity) {
  if (flags.some((flag) => flag.isSet)) return Promise.resolve();
  return new Promise((resolve) => {
    /** @type {ReturnType<typeof setTimeout> | undefined} */
    let timer;
    if (milliseconds < Infinity) arm(Math.max(0, Math.ceil(milliseconds)));
    /** @param {number} left */
    function arm(left) {
      timer = left > MAX_DELAY ? setTimeout(() => arm(left - MAX_DELAY), MAX_DELAY) : setTimeout(wake, left);
    }
    function wake() {
      clearTimeout(timer);
      for (const flag of flags) flag.waiters?.delete(wake);
      resolve();
    }
    for (const flag of flags) (flag.waiters ??= new Set()).add(wake);
  });
}

/**
 * Returns a flag that is set when a promise settles.
 * @param {Promise<unknown>} promise
 */
function settled(promise) {
  const flag = new Flag();
  const set = () => flag.set();
  promise.then(set, set);
  return flag;
}

/** Counts work in progress. */
class Counter {
  #count = 0;
  #zero = new Flag();

  get busy() {
    return this.#count > 0;
  }

  add() {
    this.#count++;
  }

  done() {
    this.#count--;
    if (this.#count === 0) this.#zero.set();
  }

  /** Resolves when no work is in progress. */
  async idle() {
    while (this.#count > 0) {
      this.#zero.clear();
      await waitAny([this.#zero]);
    }
  }
}

exports.Counter = Counter;
exports.Flag = Flag;
exports.MAX_DELAY = MAX_DELAY;
exports.settled = settled;
exports.waitAny = waitAny;
