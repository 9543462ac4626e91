// Tracks and logs the handlers that a stopping service waits for.
'use strict';
const { Counter, waitAny } = require('./flag');

/** @import { Logger } from '..' */
/** @import { Flag } from './flag' */

// The interval in milliseconds at which a slow stop checks and logs what delays it.
const STOP_CHECK_INTERVAL = 5000;

/** Counts the running handlers of each procedure and topic. */
class RunningHandlers {
  #all = new Counter();
  /** Maps each URI to its number of running handlers. Entries are deleted at zero. @type {Map<string, number>} */
  #counts = new Map();

  get busy() {
    return this.#all.busy;
  }

  /** The URIs that have a running handler, sorted. */
  get uris() {
    return [...this.#counts.keys()].sort();
  }

  /** @param {string} uri */
  add(uri) {
    this.#counts.set(uri, (this.#counts.get(uri) ?? 0) + 1);
    this.#all.add();
  }

  /** @param {string} uri */
  done(uri) {
    const others = (this.#counts.get(uri) ?? 0) - 1;
    if (others > 0) this.#counts.set(uri, others);
    else this.#counts.delete(uri);
    this.#all.done();
  }

  /** Resolves when no handler is running. */
  idle() {
    return this.#all.idle();
  }
}

/**
 * Logs the jobs, handlers or calls that delay a stop, at each change. A handler that awaits stop would otherwise hang silently.
 * @param {Flag} stopping
 * @param {Flag} finished is set when jobs, handlers and requests have finished
 * @param {() => string} describe returns '' if there is nothing to log
 * @param {Logger} logger
 */
async function explainSlowStop(stopping, finished, describe, logger) {
  await waitAny([stopping]);
  let logged = '';
  const checks = setInterval(() => {
    const awaited = describe();
    if (awaited && awaited !== logged) logger.warn(`still stopping: waiting for ${awaited}`);
    logged = awaited;
  }, STOP_CHECK_INTERVAL);
  checks.unref?.(); // a handler that is stuck must not keep Node.js alive after a stop with a timeout
  await waitAny([finished]);
  clearInterval(checks);
}

exports.RunningHandlers = RunningHandlers;
exports.explainSlowStop = explainSlowStop;
