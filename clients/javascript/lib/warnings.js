// Limits the rate of warnings that every call or event could cause.
'use strict';

/** @import { Logger } from '..' */

const THROTTLE_INTERVAL = 10_000;

/** Warns of a program's mistakes, and of its failed publications. */
class Warnings {
  #logger;
  /** @type {Set<string>} */
  #mistakes = new Set();
  #lostPublications = new Throttle((line) => this.#logger.warn(line));

  /** @param {Logger} logger */
  constructor(logger) {
    this.#logger = logger;
  }

  /**
   * Warns of a mistake, once for all URIs.
   * @param {string} uri
   * @param {string} mistake
   */
  inOptions(uri, mistake) {
    if (this.#mistakes.has(mistake)) return;
    this.#mistakes.add(mistake);
    this.#logger.warn(`${uri}: ${mistake}`);
  }

  /**
   * Warns, at a limited rate, that a publication has failed for lack of a connection.
   * @param {string} topic
   * @param {Error} error
   */
  inConnection(topic, error) {
    this.#lostPublications.log(`cannot publish to ${topic}: ${error.message}`);
  }
}

/** Writes at most one line in each interval. The next line has the number of those that were left out. */
class Throttle {
  #write;
  #next = -Infinity;
  #skipped = 0;

  /** @param {(line: string) => void} write */
  constructor(write) {
    this.#write = write;
  }

  /** @param {string} line */
  log(line) {
    if (performance.now() < this.#next) {
      this.#skipped++;
      return;
    }
    this.#write(this.#skipped > 0 ? `${line} (and ${this.#skipped} more since the last such line)` : line);
    this.#next = performance.now() + THROTTLE_INTERVAL;
    this.#skipped = 0;
  }
}

exports.Warnings = Warnings;
exports.Throttle = Throttle;
