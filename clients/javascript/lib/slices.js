// Limits how long queued events and the items of streams keep the event loop busy, so that they do not delay the renewal of the jobs'
// lease. A pass of the loop for each of them would cost more than the rest of its handling.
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

// A stream is quick after this many items in a row that each took less than QUICK_ITEM milliseconds.
const QUICK_RUN = 32;
const QUICK_ITEM = 0.25;

/**
 * Decides when a stream lets the event loop run, which also writes its items. Only a quick stream goes on without that: another one may
 * report its progress and then block.
 */
class StreamPace {
  #quickItems = 0;
  #resumedAt = performance.now();

  /** Returns the promise to await after an item, if any. */
  afterItem() {
    const now = performance.now();
    this.#quickItems = now - this.#resumedAt < QUICK_ITEM ? this.#quickItems + 1 : 0;
    this.#resumedAt = now;
    return this.#quickItems < QUICK_RUN || sliceIsOver(now) ? this.#pause() : undefined;
  }

  async #pause() {
    await nextSlice();
    this.#resumedAt = performance.now();
  }
}

module.exports = { StreamPace, nextSlice, sliceIsOver };
