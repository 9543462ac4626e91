// Loads and saves the state of Service.whileActive when the router says so. Go's package wampext has the protocol.
'use strict';
const { trace } = require('./errors');
const { Flag, waitAny } = require('./flag');
const { FIRST_BACKOFF, MAX_BACKOFF } = require('./jobs');
const { CALL } = require('./messages');
const { Tenure } = require('./tenure');

/** @import { Kwargs, StateFunction } from '..' */
/** @import { Jobs } from './jobs' */
/** @import { Owner, ProcedureDeclaration } from './procedures' */
/** @import { Session } from './session' */

/**
 * @typedef {object} Notice
 * @property {'none' | 'wait' | 'standby' | 'load' | 'finish' | 'save'} step
 * @property {number} [term]
 * @property {number} [since]
 * @property {number} [within] the milliseconds for which the load of a planned handover waits for the standby's events
 * @property {string} [message]
 * @property {boolean} [answered]
 */

const UNSUPPORTED = 'whileActive needs routers of wamp-operator 0.17.0 or later: upgrade them';
// The milliseconds for which a stopping service with unsaved state waits to be elected again.
const ELECTION_WAIT = 5000;

/** Follows the router's notices. It outlives sessions, so that an instance that stays active keeps its state. */
class Keeper {
  /** Why calls and jobs must not run, if no election covers the service. */
  refusal = '';

  #state;
  #procedures;
  #owner;
  #jobs;
  /** @type {Session | undefined} */
  #session;
  /** @type {Notice} */
  #notice = { step: 'wait' };
  /** @type {Tenure | undefined} */
  #tenure;
  /** True if another instance may have been active since #tenure loaded. */
  #outdated = false;
  #backoff = FIRST_BACKOFF;
  /** Ends the back-off after a failed load. @type {ReturnType<typeof setTimeout> | undefined} */
  #retry;
  /** When a planned load stops waiting for the standby's events, in the time of performance.now. */
  #backlogDue = 0;
  #stopping = false;
  #closed = false;
  #changed = new Flag();

  /**
   * @param {StateFunction} state
   * @param {ProcedureDeclaration[]} procedures
   * @param {Owner} owner
   * @param {Jobs | undefined} jobs
   */
  constructor(state, procedures, owner, jobs) {
    this.#state = state;
    this.#procedures = procedures.map(({ uri, match }) => [uri, match]);
    this.#owner = owner;
    this.#jobs = jobs;
  }

  get hasState() {
    return this.#tenure !== undefined && !this.#outdated;
  }

  /** Whether the function saves or cleans up. */
  get isBusy() {
    return Boolean(this.#tenure?.saving || this.#tenure?.dropped);
  }

  /**
   * Is called before the session's first REGISTER.
   * @param {Session} session
   */
  beginSession(session) {
    this.#session = session;
    session.onStateNotice = (notice) => {
      if (session === this.#session) this.#noteNotice(notice);
    };
    if (session.abilities.x_keeps_state === true) {
      this.#follow({ step: 'wait' });
      this.#announce();
    } else {
      this.#follow({ step: 'none', message: UNSUPPORTED });
    }
  }

  endSession() {
    this.#session = undefined;
    this.#notice = { step: 'wait' };
    this.#owner.timeline.interrupt();
    this.#wake();
  }

  /** Runs until finish has resolved. */
  async run() {
    while (!this.#closed) {
      const step = this.#nextStep();
      await (step ? step() : waitAny(this.#awaitedFlags()));
    }
  }

  /** Keeps the service from loading. It gives up a load that is still running. */
  beginStop() {
    this.#stopping = true;
    if (this.#tenure?.loaded.isSet === false) this.#outdated = true;
    this.#wake();
  }

  /**
   * Waits until the state is saved, or cannot be.
   * @param {Flag} disconnected ends the wait at once
   */
  async finish(disconnected) {
    let deadline = performance.now() + ELECTION_WAIT;
    while (this.#tenure && !disconnected.isSet) {
      if (this.#outdated || this.#notice.term) {
        await waitAny([this.#changed, disconnected]);
        deadline = performance.now() + ELECTION_WAIT;
      } else if (performance.now() < deadline) {
        await waitAny([this.#changed, disconnected], deadline - performance.now());
      } else {
        this.#giveUpState('no router has elected this instance again');
      }
    }
    if (this.#tenure) this.#giveUpState('the stop has timed out');
    this.#tenure?.drop();
    clearTimeout(this.#retry);
    this.#closed = true;
    this.#wake();
  }

  /** @param {Notice} notice */
  #noteNotice(notice) {
    const tenure = this.#tenure;
    const isOutdated = tenure && (notice.step === 'standby' || tenure.term < (notice.since ?? 0));
    if (isOutdated) this.#giveUpState('another instance may have been active');
    else if (tenure && notice.term) tenure.term = notice.term;
    // The events that have waited for the election belong in the save.
    const beginsFinish = notice.step === 'finish' && this.#notice.step !== 'finish';
    if (beginsFinish && this.hasState && tenure?.loaded.isSet) this.#owner.timeline.change(true);
    this.#follow(notice);
  }

  /** @param {string} reason */
  #giveUpState(reason) {
    const { logger, timeline } = this.#owner;
    if (this.#tenure?.loaded.isSet && !this.#outdated) {
      logger.warn(`the state of term ${this.#tenure.term} is not saved: ${reason}`);
      timeline.onLoss();
    }
    this.#outdated = true;
    timeline.interrupt();
    this.#wake();
  }

  /** @param {Notice} notice */
  #follow(notice) {
    const { logger, timeline } = this.#owner;
    const refusal = notice.message ?? '';
    if (refusal && refusal !== this.refusal) logger.error(refusal);
    this.refusal = refusal;
    this.#notice = notice;
    this.#backlogDue = performance.now() + (notice.within ?? 0);
    timeline.change(notice.step === 'none' || notice.step === 'standby' ? false : undefined);
    this.#wake();
  }

  #wake() {
    this.#changed.set();
    this.#changed.clear();
  }

  #awaitedFlags() {
    const tenure = this.#tenure;
    if (!tenure) return [this.#changed];
    return tenure.loaded.isSet ? [this.#changed, tenure.ended, this.#owner.timeline.changed] : [this.#changed, tenure.ended, tenure.loaded];
  }

  /**
   * Returns the next step that is due, if any.
   * @returns {(() => unknown) | undefined}
   */
  #nextStep() {
    const notice = this.#notice;
    const tenure = this.#tenure;
    if (tenure?.ended.isSet) return () => this.#endTenure(tenure);
    if (tenure && this.#outdated && !tenure.dropped) return () => this.#drop(tenure);
    if (!notice.term || notice.answered || tenure?.saving) return undefined;
    const loaded = this.hasState && tenure?.loaded.isSet ? tenure : undefined;
    const { timeline } = this.#owner;
    if (notice.step === 'finish') return loaded && timeline.delayed ? undefined : () => this.#answerFinish(notice, loaded !== undefined);
    if (notice.step === 'save') return loaded ? () => this.#save(loaded, notice) : () => this.#skipSave(notice);
    if (loaded || this.#stopping) return () => this.#answerLoad(notice, loaded !== undefined);
    if (tenure) return undefined;
    const left = this.#backlogDue - performance.now();
    return left > 0 && timeline.delaysLoad ? () => waitAny([this.#changed, timeline.changed], left) : () => this.#load(notice);
  }

  /** @param {Notice} notice */
  #load({ term = 0, within }) {
    const { logger, timeline } = this.#owner;
    if (within && timeline.hasBacklog(false)) {
      logger.error("whileActive loads before the standby's events are handled, so that they may take effect twice");
      timeline.giveUp();
      this.#report({ step: 'finish', term: 0 }, true);
    }
    this.#tenure = new Tenure(this.#state, term, this.#owner);
  }

  /**
   * @param {Notice} notice
   * @param {boolean} loaded
   */
  #answerLoad(notice, loaded) {
    notice.answered = true;
    if (loaded) {
      this.#backoff = FIRST_BACKOFF;
      this.#owner.timeline.change(true);
      this.#report(notice);
    }
    if (this.#stopping) this.#ask('wamp.service.leave', [], {});
  }

  /**
   * @param {Notice} notice
   * @param {boolean} loaded
   */
  #answerFinish(notice, loaded) {
    const missed = !loaded && this.#owner.timeline.hasBacklog(undefined);
    if (missed) this.#noteMissedEvents('the instance hands over before its load has ended');
    this.#report(notice, missed);
  }

  /** @param {string} reason */
  #noteMissedEvents(reason) {
    this.#owner.logger.error(`whileActive has not saved the effects of all events: ${reason}`);
    this.#owner.timeline.onLoss();
  }

  /**
   * @param {Tenure} tenure
   * @param {Notice} notice
   */
  async #save(tenure, notice) {
    const { timeline } = this.#owner;
    if (timeline.delayed) {
      this.#noteMissedEvents('their handlers have outlasted failover.finishWithin');
      timeline.giveUp();
    }
    await this.#jobs?.running.idle();
    if (this.#notice === notice) tenure.save();
  }

  /**
   * Answers at once, because nothing is loaded, and so nothing has changed.
   * @param {Notice} notice
   */
  #skipSave(notice) {
    this.#outdated = this.#tenure !== undefined;
    this.#report(notice);
  }

  /** @param {Tenure} tenure */
  async #drop(tenure) {
    await this.#jobs?.running.idle();
    tenure.drop();
  }

  /** @param {Tenure} tenure */
  #endTenure({ saving, dropped, failure, term }) {
    const { logger, timeline } = this.#owner;
    this.#tenure = undefined;
    this.#outdated = false;
    this.#wake();
    if (saving) {
      if (failure) {
        logger.error(`whileActive failed to save the state of term ${term}: ${trace(failure.error)}`);
        timeline.onLoss();
      }
      this.#report(this.#notice.step === 'save' ? this.#notice : { step: 'save', term }, failure !== undefined);
    } else if (!dropped) {
      logger.error(`whileActive failed to load; next attempt in ${this.#backoff / 1000} s: ${trace(failure?.error)}`);
      this.#backOff(this.#notice.step === 'load' ? this.#notice : { step: 'load', term });
    } else if (failure) {
      logger.error(`whileActive failed to clean up: ${trace(failure.error)}`);
    }
  }

  /** @param {Notice} notice the load that has failed */
  #backOff(notice) {
    this.#report(notice, true);
    clearTimeout(this.#retry);
    this.#retry = setTimeout(() => {
      notice.answered = false;
      this.#announce();
      this.#wake();
    }, this.#backoff);
    this.#backoff = Math.min(2 * this.#backoff, MAX_BACKOFF);
  }

  #announce() {
    this.#ask('wamp.service.keep_state', [this.#procedures], { term: this.hasState ? this.#tenure?.term : 0 });
  }

  /** @param {Notice} notice */
  #report(notice, failed = false) {
    notice.answered = true;
    this.#ask('wamp.service.report_state', [notice.step], { term: notice.term, failed });
  }

  /**
   * Calls a procedure of the router. That fails only if the session ends, and the next one starts over.
   * @param {string} uri
   * @param {unknown[]} args
   * @param {Kwargs} kwargs
   */
  #ask(uri, args, kwargs) {
    this.#session?.request(CALL, [{}, uri, args, kwargs]).answer.catch(() => {});
  }
}

exports.Keeper = Keeper;
