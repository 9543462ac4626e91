// Tracks how far background jobs have read their topics. Lease requests report this progress to the routers, for their status and metrics.
'use strict';

/**
 * @typedef {object} Reading
 * @property {string} topic
 * @property {string} match
 * @property {string} position the history position up to which the job has handled all events
 * @property {number} waiting the number of events that have arrived and are not handled yet
 */

// For how many milliseconds lease requests keep reporting that a job may have missed events. Routers show such a gap that long, and after a
// reconnect the new router has no record of it.
const GAP_REPORTED_FOR = 300_000;
// The most topics whose reading progress a lease request reports. Routers ignore further ones, and a lease request must stay small.
const MAX_ENTRIES = 32;

/** Tracks the topics that a Service's jobs read, and recent gaps in their events. It outlives leases and sessions. */
class Progress {
  /** @type {Set<Reading>} */
  readings = new Set();
  /** @type {Map<string, {topic: string, match: string, gapAt: number, lossAt: number | undefined}>} */
  #gaps = new Map();

  /**
   * @param {Reading} reading
   * @param {boolean} lost the router has proven that events are missing
   */
  noteGap({ topic, match }, lost) {
    const key = `${match} ${topic}`;
    const now = performance.now();
    this.#gaps.set(key, { topic, match, gapAt: now, lossAt: lost ? now : this.#gaps.get(key)?.lossAt });
  }

  /** Returns the keyword argument "reading" for a lease request, or undefined if there is nothing to report. */
  report() {
    const now = performance.now();
    /** @param {number | undefined} time */
    const age = (time) => (time === undefined ? undefined : Math.round(now - time));
    /** @type {object[]} */
    const entries = [];
    for (const [key, { topic, match, gapAt, lossAt }] of this.#gaps) {
      if (now - gapAt >= GAP_REPORTED_FOR) this.#gaps.delete(key);
      else entries.push({ topic, match, gap_ago: age(gapAt), loss_ago: age(lossAt) });
    }
    entries.push(...this.readings);
    return entries.length > 0 ? entries.slice(0, MAX_ENTRIES) : undefined;
  }
}

exports.Progress = Progress;
