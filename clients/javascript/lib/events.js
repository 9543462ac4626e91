// Runs the handlers of subscriptions.
'use strict';
const { Backlog, LIMIT } = require('./backlog');
const { trace } = require('./errors');
const { fields } = require('./json');
const { SUBSCRIBE } = require('./messages');
const { platform } = require('./node/index');
const { handling } = require('./traces');

/** @import { Event, EventHandler } from '..' */
/** @import { Owner } from './procedures' */
/** @import { Session } from './session' */

/**
 * @typedef {object} SubscriptionDeclaration
 * @property {string} uri
 * @property {string} match
 * @property {EventHandler} handler
 * @property {(() => unknown) | undefined} onGap
 * @property {string | undefined} position where the next start of the Service resumes: behind the last event that the
 *   handler has got. It is undefined without resume
 */

/** A handler that gets the events of a topic one after the other, in order. */
class Subscription {
  #declaration;
  #owner;
  /** Behind the last event in #queue, which outlives the session. It is undefined if the subscription does not resume. */
  #position;
  /** A gap has no message. @type {Backlog<{event: Event, message?: any[]}>} */
  #queue = new Backlog();
  /** Counts the events since #queue was full. While it is not 0, all are dropped, which makes them one gap. */
  #dropped = 0;
  #delivering = false;
  #closed = false;
  /** The session to which #subscription belongs. @type {Session | undefined} */
  #session;
  #subscription = 0;

  /**
   * @param {SubscriptionDeclaration} declaration
   * @param {Owner} owner
   */
  constructor(declaration, owner) {
    this.uri = declaration.uri;
    this.action = `subscribe to ${this.uri}`;
    this.#declaration = declaration;
    this.#position = declaration.position;
    this.#owner = owner;
  }

  /** @param {Session} session */
  isOpen(session) {
    return this.#session === session && session.subscribers.has(this.#subscription);
  }

  /** @param {Session} session */
  async open(session) {
    const options = { match: this.#declaration.match, _position: this.#position };
    await session.request(SUBSCRIBE, fields(options, this.uri), (subscribed) => {
      const missed = this.#session && this.#position === ''; // no router has named a position to resume from
      if (missed) this.#push({ topic: this.uri, position: '', details: {} });
      this.#session = session;
      this.#subscription = subscribed[2];
      session.subscribers.set(this.#subscription, (message, size) => this.#receive(message, size));
    }).answer;
  }

  /** Drops the events whose handler has not begun. */
  close() {
    const waiting = this.#queue.length;
    if (waiting > 0) this.#owner.logger.warn(`dropped ${waiting + this.#dropped} events of ${this.uri}: the service is stopping`);
    else this.#declaration.position = this.#position;
    this.#closed = true;
    this.#queue = new Backlog();
  }

  /**
   * @param {any[]} message
   * @param {number} size
   */
  #receive(message, size) {
    if (this.#closed) return;
    const details = message[3];
    if (this.#position !== undefined) this.#position = details._position ?? this.#position;
    const event = { topic: details.topic ?? this.uri, position: this.#position, details };
    if (details._notice === undefined && (this.#dropped > 0 || this.#queue.full)) this.#drop(event);
    else if (details._notice === undefined) this.#push(event, message, size);
    else if (details._notice === 'gap' && this.#dropped === 0) this.#push(event);
  }

  /** @param {Event} event */
  #drop(event) {
    if (this.#dropped === 0) {
      this.#owner.logger.warn(`dropping events of ${this.uri}: its handler is ${LIMIT >> 20} MiB behind`);
      if (this.#declaration.onGap) this.#push(event);
    }
    this.#dropped++;
  }

  /**
   * @param {Event} event
   * @param {any[]} [message]
   */
  #push(event, message, size = 0) {
    this.#queue.push({ event, message }, size);
    if (!this.#delivering) void this.#deliver();
  }

  async #deliver() {
    const { handlers, logger } = this.#owner;
    this.#delivering = true;
    handlers.add();
    while (this.#queue.length > 0) {
      await platform.nextTurn(); // a backlog must not block renewals of the lease
      if (this.#queue.length === 0) break; // close has dropped it
      const { event, message } = this.#queue.pop();
      if (this.#dropped > 0 && !this.#queue.halfFull) {
        logger.warn(`dropped ${this.#dropped} events of ${this.uri}`);
        this.#dropped = 0;
      }
      this.#declaration.position = event.position;
      try {
        await handling(event.topic, 'CONSUMER', event.details, {}, () => this.#handle(event, message));
      } catch (error) {
        logger.error(`the handler of ${this.uri} failed: ${trace(error)}`);
      }
    }
    this.#delivering = false;
    handlers.done();
  }

  /**
   * @param {Event} event
   * @param {any[] | undefined} message
   */
  #handle(event, message) {
    const { handler, onGap } = this.#declaration;
    if (message) return handler(message[4] ?? [], message[5] ?? {}, event);
    return onGap ? onGap() : this.#owner.logger.warn(`events of ${this.uri} may be missing`);
  }
}

module.exports = { Subscription };
