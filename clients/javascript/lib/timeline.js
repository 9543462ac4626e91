// Gives each change of Service.active its place among the events.
//
// An event belongs to the period in which it has arrived. A period begins when the events of the earlier ones are handled, so that a
// handler reads the value of its event's arrival. The events of an undecided period wait for the election.
'use strict';
const { Flag } = require('./flag');

/**
 * @typedef {object} Period
 * @property {boolean | undefined} active undefined while the election is undecided
 * @property {boolean} begun true while the period's events may be handled
 * @property {number} open the number of its events that are not handled yet
 * @property {boolean} wasActive true once active has been true, until a late event of the period is reported
 */

// The milliseconds for which a change waits while no earlier event ends. A hung handler must not stop those of all other topics.
const MAX_STALL = 20_000;

/** The periods of one run. */
class Timeline {
  active = false;
  /** The period of a new event. @type {Period} */
  latest = { active: false, begun: true, open: 0, wasActive: false };
  /** True while a change waits for earlier events. */
  delayed = false;
  /** Wakes its waiters at each change. */
  changed = new Flag();

  /** True once the program has read Service.active. */
  #isRead = false;
  /** The latest active period whose events were handled as a standby. @type {Period | undefined} */
  #late;
  /** The number of waits for an activation that an event's handler may have begun. The activation cannot wait for those. */
  #waitingHandlers = 0;
  #periods = [this.latest];
  #logger;
  /** @type {ReturnType<typeof setTimeout> | undefined} */
  #timer;
  #stopping = false;

  /**
   * @param {import('..').Logger} logger
   * @param {() => void} onLoss is called when state or events are lost
   */
  constructor(logger, onLoss) {
    this.#logger = logger;
    this.onLoss = onLoss;
  }

  /**
   * Sets the value for the events that arrive from now on, and for those that wait for the election.
   * @param {boolean | undefined} active
   */
  change(active) {
    if (this.#stopping) active ??= false;
    for (const period of this.#periods) period.active ??= active;
    if (this.latest.active !== active) {
      this.latest = { active, begun: false, open: 0, wasActive: false };
      this.#periods.push(this.latest);
    }
    this.#advance();
  }

  /** Makes active false at once. The events that have arrived while it was true wait for the next change. */
  interrupt() {
    for (const period of this.#periods.filter((each) => each.active)) {
      period.active = this.#stopping ? false : undefined;
      period.begun = false;
    }
    this.#advance();
  }

  /** Lets the events of a stopping service be handled without an election. */
  stopWaiting() {
    this.#stopping = true;
    this.change(this.latest.active);
  }

  /** Applies a delayed activation at once, because the active instance's other work begins. */
  hurry() {
    while (this.latest.active && this.#hasChange()) this.#endPeriod();
    this.#advance();
  }

  /**
   * Runs wait, and keeps an event's handler that needs an active instance from waiting for itself.
   * @template T
   * @param {() => Promise<T>} wait
   */
  async awaitingActivation(wait) {
    const mayBeHandler = this.#periods[0].begun && this.#periods[0].open > 0;
    this.#waitingHandlers += Number(mayBeHandler);
    try {
      if (mayBeHandler) this.#advance();
      return await wait();
    } finally {
      this.#waitingHandlers -= Number(mayBeHandler);
    }
  }

  /** Whether the standby's events are still being handled. The predecessor's save includes them, so they must precede the load. */
  get delaysLoad() {
    return this.delayed && this.#periods[0].begun && this.#waitingHandlers === 0;
  }

  /**
   * Reports whether events of that value remain, apart from those whose handlers wait for an activation.
   * @param {boolean | undefined} active
   */
  hasBacklog(active) {
    return this.#periods.reduce((open, period) => open + (period.active === active ? period.open : 0), 0) > this.#waitingHandlers;
  }

  /** Returns the period of an event that has just arrived. finishEvent must follow. */
  addEvent() {
    this.latest.open++;
    return this.latest;
  }

  /**
   * Logs an event that the program may ignore, although no standby has taken it.
   * @param {Period} period
   */
  beginEvent(period) {
    if (!period.wasActive || this.active || !this.#isRead) return;
    period.wasActive = false;
    this.#late = period;
    this.#logger.error('events that have arrived while the instance was active are handled as a standby');
  }

  /** Records a read of Service.active. Late events are lost only if they can have seen it false. */
  noteRead() {
    this.#isRead = true;
    if (this.#late?.open && !this.active) this.onLoss();
  }

  /** @param {Period} period */
  finishEvent(period) {
    period.open--;
    if (this.#timer !== undefined) this.#startTimer();
    if (this.delayed && period.open === 0) this.#advance();
  }

  /** Makes the latest change take effect. */
  giveUp() {
    if (this.delayed) this.#logger.warn('active changes before the handlers of earlier events have finished');
    while (this.#hasChange()) this.#endPeriod();
    this.#advance();
  }

  #hasChange() {
    return this.#periods.some((period) => period.active !== this.latest.active);
  }

  #startTimer() {
    this.#cancelTimer();
    this.#timer = setTimeout(() => this.giveUp(), MAX_STALL);
  }

  #endPeriod() {
    this.#periods[0].begun = true;
    this.#periods.shift();
    this.#cancelTimer();
  }

  #cancelTimer() {
    clearTimeout(this.#timer);
    this.#timer = undefined;
  }

  #advance() {
    const hurries = this.latest.active && this.#waitingHandlers > 0;
    while (this.#periods.length > 1 && (this.#periods[0].open === 0 || (hurries && this.#hasChange()))) this.#endPeriod();
    const present = this.#periods[0].active;
    this.active = present ?? false;
    for (const period of this.#periods) {
      if (period.active !== present) break;
      period.begun = present !== undefined;
      period.wasActive ||= this.active;
    }
    this.delayed = this.#hasChange();
    const blocksEvents = this.delayed && present !== undefined && this.latest.active !== undefined;
    if (!blocksEvents) this.#cancelTimer();
    else if (this.#timer === undefined) this.#startTimer();
    this.changed.set();
    this.changed.clear();
  }
}

exports.Timeline = Timeline;
