// Runs the handlers of subscriptions.
'use strict';
const { setImmediate: nextTurn } = require('node:timers/promises');
const { trace } = require('./errors');

/** @import { EventHandler, Kwargs, Logger, SubscribeOptions } from '..' */
/** @import { Session } from './session' */

/** A handler that gets the events of a topic one after the other, in order. */
class Subscription {
  /** At most one promise, which settles when #queue is empty. @type {Set<Promise<unknown>>} */
  running = new Set();

  #handler;
  #onGap;
  #logger;
  /** Behind the last event in #queue, which outlives the session. It is undefined if the subscription does not resume. */
  #position;
  /** @type {(() => unknown)[]} */
  #queue = [];
  #closed = false;
  /** Autobahn's Subscription. @type {any} */
  #subscription;

  /**
   * @param {string} topic
   * @param {EventHandler} handler
   * @param {SubscribeOptions} options
   * @param {Logger} logger
   */
  constructor(topic, handler, { match = 'exact', resume = false, onGap }, logger) {
    this.uri = topic;
    this.match = match;
    this.action = `subscribe to ${topic}`;
    this.#handler = handler;
    this.#position = resume === true ? '' : resume === false ? undefined : resume;
    if (onGap && this.#position === undefined) throw new TypeError('onGap needs resume');
    this.#onGap = onGap ?? (() => logger.warn(`events of ${topic} may be missing`));
    this.#logger = logger;
  }

  /** @param {Session} session */
  isOpen(session) {
    return this.#subscription?.session === session.autobahn && this.#subscription.active;
  }

  /** @param {Session} session */
  async open(session) {
    /** @type {(args: any[], kwargs: Kwargs) => void} */
    const receive = (args, kwargs) => this.#receive(args, kwargs, session.dispatched[3]);
    const options = { match: this.match, _position: this.#position };
    const missed = this.#subscription && this.#position === ''; // no router has named a position to resume from
    this.#subscription = await session.request((wamp) => wamp.subscribe(this.uri, receive, options));
    if (missed) this.#receive([], {}, { _notice: 'gap' });
  }

  /** Drops the events whose handler has not begun. */
  close() {
    this.#closed = true;
  }

  /**
   * @param {any[]} args
   * @param {Kwargs} kwargs
   * @param {Kwargs} details
   */
  #receive(args, kwargs, details) {
    if (this.#closed) return;
    if (this.#position !== undefined) this.#position = details._position ?? this.#position;
    const event = { topic: details.topic ?? this.uri, position: this.#position, details };
    if (details._notice === undefined) this.#queue.push(() => this.#handler(args, kwargs, event));
    if (details._notice === 'gap') this.#queue.push(this.#onGap);
    if (this.#queue.length > 0 && this.running.size === 0) this.running.add(this.#deliver());
  }

  async #deliver() {
    while (this.#queue.length > 0) {
      for (const handle of this.#queue.splice(0)) {
        await nextTurn(); // a backlog must not block renewals of the lease
        if (this.#closed) break;
        try {
          await handle();
        } catch (error) {
          this.#logger.error(`the handler of ${this.uri} failed: ${trace(error)}`);
        }
      }
    }
    this.running.clear();
  }
}

module.exports = { Subscription };
