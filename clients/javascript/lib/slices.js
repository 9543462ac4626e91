// Limits how long queued events and the items of streams keep the event loop busy, so that they do not delay the renewal of the jobs'
// lease. A pass of the loop for each of them would cost more than the rest of its handling. It also notices handlers that block the loop.
'use strict';
const { platform } = require('./node/index');

// The milliseconds that all subscriptions and streams share in one pass of the event loop.
const SLICE = 1;

let slices = 0;
let began = -Infinity;

/** Waits for the next pass of the event loop. The first waiter of a pass begins its slice. */
async function nextSlice() {
  const seen = slices;
  await platform.yieldToLoop();
  if (slices !== seen) return;
  slices++;
  began = performance.now();
}

/** @param {number} now in the time of performance.now */
function sliceIsOver(now) {
  return now - began >= SLICE;
}

// A program's handler or stream is quick after this many steps in a row that did not block the event loop. Until then, waiting messages
// are written before each step. Doing that always would nearly double the cost of a small call.
const QUICK_RUN = 1000;
// The milliseconds from which a stream's item counts as blocking. The garbage collector and the scheduler cause shorter pauses.
const BLOCKING_ITEM = 20;

/** Decides when a stream lets the event loop run, which also writes its items. Only a quick stream goes on without that. */
class StreamPace {
  #quickItems = 0;
  #resumedAt = performance.now();

  /** Returns the promise to await after an item, if any. */
  afterItem() {
    const now = performance.now();
    this.#quickItems = now - this.#resumedAt < BLOCKING_ITEM ? this.#quickItems + 1 : 0;
    this.#resumedAt = now;
    // The count also ends a slice, because fake timers stop the clock.
    const pauses = this.#quickItems < QUICK_RUN || this.#quickItems % QUICK_RUN === 0 || sliceIsOver(now);
    return pauses ? this.#pause() : undefined;
  }

  async #pause() {
    await nextSlice();
    this.#resumedAt = performance.now();
  }
}

/** Notices whether a procedure's handler is quick. A run that takes a whole slice counts as blocking. */
class HandlerPace {
  #quickRuns = 0;

  get mayBlock() {
    return this.#quickRuns < QUICK_RUN;
  }

  /** @param {() => unknown} handler */
  run(handler) {
    const calledAt = performance.now();
    try {
      return handler();
    } finally {
      this.#quickRuns = performance.now() - calledAt < SLICE ? this.#quickRuns + 1 : 0;
    }
  }
}

module.exports = { HandlerPace, StreamPace, nextSlice, sliceIsOver };
