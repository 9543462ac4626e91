// Gives each change of Service.active its place among the events.
//
// An event belongs to the period in which it has arrived. A period begins when the events of the earlier ones are handled, so that a
// handler reads the value of its event's arrival. The events of an undecided period wait for the election.
'use strict';
const { Flag, waitAny } = require('./flag');

/**
 * @typedef {object} Period
 * @property {boolean | undefined} active undefined while the election is undecided
 * @property {boolean} begun true while the period's events may be handled
 * @property {number} open the number of its events that are not handled yet
 */

// The milliseconds for which a change waits for earlier events. A hung handler must not stop those of all other topics.
const MAX_DELAY = 20_000;

/** The periods of one run. */
class Timeline {
  active = false;
  /** The period of a new event. @type {Period} */
  latest = { active: false, begun: true, open: 0 };
  /** True while a change waits for earlier events. */
  delayed = false;
  /** Wakes its waiters at each change. */
  changed = new Flag();
  /** The number of waitActive calls that an event's handler may have made. An activation cannot wait for those. */
  waitingHandlers = 0;

  #periods = [this.latest];
  #logger;
  /** @type {ReturnType<typeof setTimeout> | undefined} */
  #timer;
  #stopping = false;

  /** @param {import('..').Logger} logger */
  constructor(logger) {
    this.#logger = logger;
  }

  /** Whether the handler of an event may be running. */
  get isHandling() {
    return this.#periods[0].begun && this.#periods[0].open > 0;
  }

  /**
   * Sets the value for the events that arrive from now on, and for those that wait for the election.
   * @param {boolean | undefined} active
   */
  change(active) {
    if (this.#stopping) active ??= false;
    for (const period of this.#periods) period.active ??= active;
    if (this.latest.active !== active) {
      this.latest = { active, begun: false, open: 0 };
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
    while (this.latest.active && this.#periods.length > 1) this.#endPeriod();
    this.#advance();
  }

  /** Whether the standby's events are still being handled. The predecessor's save includes them, so they must precede the load. */
  get delaysLoad() {
    return this.delayed && this.isHandling && this.waitingHandlers === 0;
  }

  /**
   * Waits while earlier events cause a delay. After the timeout, it forces the latest change to take effect.
   * @param {() => boolean} delayed
   * @param {number} timeout
   */
  async waitWhile(delayed, timeout) {
    const timer = setTimeout(() => this.#giveUp(), timeout);
    while (delayed()) await waitAny([this.changed]);
    clearTimeout(timer);
  }

  /** @param {Period} period */
  finishEvent(period) {
    period.open--;
    if (this.delayed && period.open === 0) this.#advance();
  }

  #giveUp() {
    if (this.delayed) this.#logger.warn('active changes before the handlers of earlier events have finished');
    while (this.#periods.length > 1) this.#endPeriod();
    this.#advance();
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
    const hurries = this.latest.active && this.waitingHandlers > 0;
    while (this.#periods.length > 1 && (hurries || this.#periods[0].open === 0)) this.#endPeriod();
    const [first] = this.#periods;
    first.begun = first.active !== undefined;
    this.active = first.active ?? false;
    this.delayed = this.#periods.length > 1;
    if (!first.begun) this.#cancelTimer();
    else if (this.delayed) this.#timer ??= setTimeout(() => this.#giveUp(), MAX_DELAY);
    this.changed.set();
    this.changed.clear();
  }
}

exports.Timeline = Timeline;
