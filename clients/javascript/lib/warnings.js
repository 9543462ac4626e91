// Limits the rate of warnings that every call or event could cause.
'use strict';

/** @import { Logger } from '..' */
/** @import { OnLoss } from './json' */

// The most URIs to warn about. URIs can contain device ids, so their number is unbounded.
const MAX_URIS = 1000;
// The most distinct warnings to log about ignored options. The warnings quote keyword names, which can come from a program's input, so
// their number is unbounded.
const MAX_MISTAKES = 1000;
const THROTTLE_INTERVAL = 10_000;

/** Rejects values that JSON cannot represent, or warns of them once for each URI. It also warns of ignored options. */
class Warnings {
  #logger;
  /** @type {Set<string>} */
  #warned = new Set();
  /** @type {Set<string>} */
  #mistakes = new Set();
  #lostPublications = new Throttle((line) => this.#logger.warn(line));

  /** @param {Logger} logger */
  constructor(logger) {
    this.#logger = logger;
  }

  /**
   * Returns the OnLoss callback for arguments and results. It throws if an entire value would become {}, and warns otherwise.
   * @param {string} uri
   * @returns {OnLoss}
   */
  inValues(uri) {
    return (what, whole) => {
      if (whole) throw new TypeError(`${what} cannot be sent`);
      this.#warn(uri, what);
    };
  }

  /**
   * Returns the OnLoss callback for the arguments of an error. It only warns, because the caller needs the error's URI.
   * @param {string} uri
   * @returns {OnLoss}
   */
  inErrors(uri) {
    return (what) => this.#warn(uri, what);
  }

  /**
   * Warns of an option that has no effect, once for all URIs.
   * @param {string} uri
   * @param {string} mistake
   */
  inOptions(uri, mistake) {
    if (this.#mistakes.has(mistake) || this.#mistakes.size >= MAX_MISTAKES) return;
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

  /**
   * Warns that a handler's async iterable is sent as a plain object, although it may be meant as a stream.
   * @param {string} uri
   */
  inIterable(uri) {
    this.#warnOnce(uri, 'the result is an async iterable with data, so only its fields are sent; to stream it, use yield* in a generator');
  }

  /**
   * @param {string} uri
   * @param {string} what
   */
  #warn(uri, what) {
    this.#warnOnce(uri, `${what} loses its content in JSON`);
  }

  /**
   * @param {string} uri
   * @param {string} line
   */
  #warnOnce(uri, line) {
    if (this.#warned.has(uri) || this.#warned.size >= MAX_URIS) return;
    this.#warned.add(uri);
    this.#logger.warn(`${uri}: ${line}`);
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

module.exports = { Warnings, Throttle };
