// How far the jobs have read their topics. Requests for the lease report it, for the routers' status and metrics.
'use strict';

/**
 * @typedef {object} Reading
 * @property {string} topic
 * @property {string} match
 * @property {string} position behind all that the job has handled
 * @property {number} waiting the events that have arrived and are not handled yet
 */

// Routers show a gap for this long, and the next router does not know of it.
const GAP_REPORTED_FOR = 300_000;
// Routers read no more, and a request for the lease must stay small.
const MAX_ENTRIES = 32;

/** The readings of a Service, and their recent gaps. It outlives leases and sessions. */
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

  /** Returns the argument reading of a request about the lease, or undefined if there is nothing to report. */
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

module.exports = { Progress };
