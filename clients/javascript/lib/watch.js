// Notices a dead router.
//
// A quiet router is pinged. A browser cannot ping, so there the session sends a request that has no effect. Silence is measured by counting
// periodic checks and not with a clock, so that a blocked event loop does not make the router look dead.
//
// A page also sleeps, with its tab or its computer, and wakes with a connection that looks open and may be dead. A call on it would fail
// without telling whether it was executed. So after a sleep the session is suspected to be dead, and calls wait for the router's answer.
'use strict';
const { MAX_DELAY } = require('./flag');

/** @import { Socket } from './platform' */

/**
 * @typedef {object} Watched
 * @property {() => boolean} isReading
 * @property {() => Promise<unknown>} probe sends a request, and settles with its answer or with the end of the session
 * @property {() => void} onConfirmed is called when the probe that follows a sleep has settled
 * @property {() => void} onSilence
 */

// The silence timeout is divided into this many checks.
const CHECKS_PER_TIMEOUT = 8;

class SilenceWatch {
  #socket;
  #timeout;
  #watched;
  #checks;
  #activity = 0;
  #silentChecks = 0;
  /** When the page last ran, by the wall clock. Other clocks can stop while the computer sleeps. */
  #lastAwakeAt = Date.now();
  /**
   * The timeout of the request that checks the connection after the page was suspended. It is a separate timer, because a hidden tab delays
   * intervals more.
   * @type {any}
   */
  #probeTimer;

  /**
   * @param {Socket} socket
   * @param {number} timeout in milliseconds
   * @param {Watched} watched
   */
  constructor(socket, timeout, watched) {
    this.#socket = socket;
    this.#timeout = timeout;
    this.#watched = watched;
    this.#checks = setInterval(() => this.#check(), timeout / CHECKS_PER_TIMEOUT);
    socket.ping?.(); // a busy router sends heartbeats only to clients that have pinged
  }

  stop() {
    clearInterval(this.#checks);
    clearTimeout(this.#probeTimer);
  }

  mayBeDead() {
    if (this.#socket.ping) return false;
    const slept = Date.now() - this.#lastAwakeAt > this.#timeout;
    this.#lastAwakeAt = Date.now();
    if (slept) this.#probeAfterSleep();
    return this.#probeTimer !== undefined;
  }

  #probeAfterSleep() {
    const activity = this.#socket.activity;
    clearTimeout(this.#probeTimer);
    const probeTimer = setTimeout(() => {
      if (this.#socket.activity === activity) this.#watched.onSilence();
    }, Math.min(this.#timeout, MAX_DELAY));
    this.#probeTimer = probeTimer;
    const confirm = () => {
      if (this.#probeTimer !== probeTimer) return; // the page has slept again
      clearTimeout(probeTimer);
      this.#probeTimer = undefined;
      this.#watched.onConfirmed();
    };
    this.#watched.probe().then(confirm, confirm);
  }

  #check() {
    this.mayBeDead();
    const activity = this.#socket.activity;
    const reading = this.#watched.isReading();
    this.#silentChecks = reading && activity === this.#activity ? this.#silentChecks + 1 : 1;
    this.#activity = activity;
    // Ping a quiet router. Also ping while reading is paused, when only a write can reveal a closed connection.
    if (this.#silentChecks === 2 || !reading) this.#ping();
    if (this.#silentChecks === CHECKS_PER_TIMEOUT) this.#watched.onSilence();
  }

  #ping() {
    if (this.#socket.ping) this.#socket.ping();
    else this.#watched.probe().catch(() => {}); // the expected answer is an error
  }
}

exports.SilenceWatch = SilenceWatch;
