// Runs background jobs under the lease of their service.
//
// All jobs of a Service share one lease. It is requested when a job is due, renewed while any job runs, and released when
// the last one has returned. No request follows the release, because it would take the lease again.
'use strict';
const { setImmediate: nextTurn } = require('node:timers/promises');
const { CallError, SessionLostError, trace } = require('./errors');
const { Flag, settled, waitAny } = require('./flag');

/** @import { Job, Lease, Logger } from '..' */
/** @import { Current, Procedure } from './procedures' */
/** @import { Session } from './session' */
/** @typedef {{held: boolean, term: number, recalled: boolean, until: number}} Grant */
/** @typedef {{run: Job, running: boolean, due: number, backoff: number}} JobState */

// The share of the lease's duration that a job may use. The rest is left for it to stop.
const USABLE = 0.9;
const RESTART_PAUSE = 1000; // after a job has returned by itself
const FIRST_BACKOFF = 500;
const MAX_BACKOFF = 30_000;
const REFUSED_PAUSE = 500; // after a request for the lease has failed
const RECALLED_PAUSE = 50; // after a grant that had to be released at once

/** A lease that this instance holds. */
class Tenure {
  finish = new Flag();
  #loss = new AbortController();

  /** @param {Grant} grant */
  constructor(grant) {
    const tenure = this;
    this.until = grant.until;
    /** What jobs see. @type {Lease} */
    this.lease = {
      term: grant.term,
      signal: this.#loss.signal,
      get finishing() {
        return tenure.finish.isSet || this.lost;
      },
      get lost() {
        return this.signal.aborted || performance.now() >= tenure.until; // the clock is right after a pause too
      },
      async sleep(milliseconds) {
        await waitAny([tenure.finish], milliseconds);
        await nextTurn(); // waitAny does not yield to the event loop once the flag is set
      },
    };
  }

  lose() {
    this.#loss.abort();
    this.finish.set();
  }
}

/** Runs jobs whenever this instance is active. It outlives sessions, so that no job runs twice in this process. */
class Jobs {
  /** @type {JobState[]} */
  #jobs;
  #anchor;
  #current;
  #stopping;
  #logger;
  /** @type {Session | undefined} */
  #session;
  #offered = new Flag();
  /** The last refusal that was logged. */
  #refusal = '';

  /**
   * @param {Job[]} jobs
   * @param {Procedure} anchor names the service in requests for the lease
   * @param {Current} current
   * @param {Flag} stopping
   * @param {Logger} logger
   */
  constructor(jobs, anchor, current, stopping, logger) {
    this.#jobs = jobs.map((run) => ({ run, running: false, due: 0, backoff: FIRST_BACKOFF }));
    this.#anchor = anchor;
    this.#current = current;
    this.#stopping = stopping;
    this.#logger = logger;
  }

  /**
   * Sets the session in which all procedures are registered.
   * @param {Session | undefined} session
   */
  offer(session) {
    this.#session = session;
    this.#offered.set();
  }

  /** Resolves when the service is stopping, the jobs have returned and the lease is released. */
  async run() {
    while (!this.#stopping.isSet) {
      const pause = this.#untilDue();
      if (!this.#session || this.#session.ended.isSet) {
        this.#offered.clear();
        await waitAny([this.#offered, this.#stopping]);
      } else if (pause > 0) {
        await waitAny([this.#stopping], pause);
      } else {
        await this.#turn(this.#session);
      }
    }
  }

  /** Returns the milliseconds until the next job may start. */
  #untilDue() {
    return Math.min(...this.#jobs.filter((job) => !job.running).map((job) => job.due)) - performance.now();
  }

  /**
   * Asks for the lease once, and runs the jobs if it is granted.
   * @param {Session} session
   */
  async #turn(session) {
    const asking = this.#request(session);
    await waitAny([settled(asking), this.#stopping]);
    if (this.#stopping.isSet) {
      await this.#release(session); // the grant may be under way
      return;
    }
    const grant = await asking;
    if (!grant) {
      await waitAny([this.#stopping, session.ended], REFUSED_PAUSE);
    } else if (grant.held) {
      const usable = !grant.recalled && performance.now() < grant.until;
      if (usable) await this.#hold(session, new Tenure(grant));
      await this.#release(session);
      if (!usable) await waitAny([this.#stopping], RECALLED_PAUSE);
    }
  }

  /**
   * @param {Session} session
   * @param {Tenure} tenure
   */
  async #hold(session, tenure) {
    const { lease } = tenure;
    const returned = new Flag();
    const anyRunning = () => this.#jobs.some((job) => job.running);
    this.#logger.info(`lease acquired in term ${lease.term}`);
    void this.#renew(session, tenure);
    while (!lease.finishing && !this.#stopping.isSet) {
      returned.clear();
      for (const job of this.#jobs) {
        if (!job.running && job.due <= performance.now()) void this.#runJob(job, lease, returned);
      }
      if (!anyRunning()) break;
      await waitAny([returned, tenure.finish, this.#stopping], this.#untilDue());
    }
    tenure.finish.set();
    while (anyRunning()) {
      returned.clear();
      await waitAny([returned]);
    }
    if (lease.lost) this.#logger.warn(`lease of term ${lease.term} lost`);
    tenure.lose();
  }

  /**
   * @param {JobState} job
   * @param {Lease} lease
   * @param {Flag} returned
   */
  async #runJob(job, lease, returned) {
    const began = performance.now();
    job.running = true;
    try {
      await this.#current.run(lease, job.run, lease);
      job.backoff = FIRST_BACKOFF;
      if (!lease.finishing) job.due = performance.now() + RESTART_PAUSE;
    } catch (error) {
      if (lease.lost && /** @type {any} */ (error)?.name === 'AbortError') return;
      if (performance.now() - began > MAX_BACKOFF) job.backoff = FIRST_BACKOFF;
      this.#logger.error(`job ${job.run.name || 'without a name'} failed; next attempt in ${job.backoff / 1000} s: ${trace(error)}`);
      job.due = performance.now() + job.backoff;
      job.backoff = Math.min(2 * job.backoff, MAX_BACKOFF);
    } finally {
      job.running = false;
      returned.set();
    }
  }

  /**
   * Renews the lease until it is lost.
   * @param {Session} session
   * @param {Tenure} tenure
   */
  async #renew(session, tenure) {
    const { lease } = tenure;
    while (!lease.lost) {
      const expiry = setTimeout(() => tenure.lose(), tenure.until - performance.now());
      const grant = await this.#request(session);
      clearTimeout(expiry);
      if (!grant?.held || grant.term !== lease.term || lease.lost) break;
      tenure.until = grant.until;
      if (grant.recalled) tenure.finish.set();
    }
    tenure.lose();
  }

  /**
   * Takes or renews the lease. The router answers at a change, or after a fifth of the lease's duration.
   * @param {Session} session
   * @returns {Promise<Grant | undefined>}
   */
  async #request(session) {
    const sent = performance.now();
    try {
      const kwargs = { match: this.#anchor.match, wait: true };
      const answer = await session.call('wamp.service.lease', [this.#anchor.uri], kwargs, {}).result;
      this.#refusal = '';
      return { held: answer.held, term: answer.term, recalled: answer.release, until: sent + USABLE * answer.duration };
    } catch (error) {
      if (error instanceof CallError && !(error instanceof SessionLostError)) {
        if (error.error !== this.#refusal) this.#logger.warn(`no lease: ${error.message}`);
        this.#refusal = error.error;
      }
      return undefined;
    }
  }

  /** @param {Session} session */
  async #release(session) {
    const { result } = session.call('wamp.service.release', [this.#anchor.uri], { match: this.#anchor.match }, {});
    await result.catch(() => {}); // a lease that is not released expires
  }
}

module.exports = { Jobs };
