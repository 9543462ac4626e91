// Publishes events, and repeats those that no router has published.
'use strict';
const { DEFAULT_TIMEOUT } = require('./calls');
const { checkOptions, checkUri, encodeArguments } = require('./checks');
const { SessionLostError, notConnected } = require('./errors');
const { waitAny } = require('./flag');
const { PUBLISH } = require('./messages');

/** @import { PublishOptions } from '..' */
/** @import { Connection } from './connection' */
/** @import { Request, Session } from './session' */
/** @import { TraceOptions } from './traces' */
/** @import { Losses } from './warnings' */

/** One event with its latest attempt. */
class Publication {
  /** @type {TraceOptions | undefined} */
  trace;
  /** @type {Session | undefined} */
  session;
  /** @type {Request | undefined} */
  request;
  #payload;

  /**
   * @param {string} topic
   * @param {readonly any[]} args
   * @param {PublishOptions} options
   * @param {Losses} losses
   */
  constructor(topic, args, options, losses) {
    checkUri(topic);
    checkOptions(options, ['kwargs']);
    this.topic = topic;
    this.#payload = encodeArguments(args, options.kwargs ?? undefined, losses.inValues(topic));
  }

  /** Whether it is certain that the event has reached no subscriber and no history. */
  get unsent() {
    return this.request?.unsent ?? true;
  }

  /** @param {Session} session */
  send(session) {
    if (!this.unsent || session === this.session) return;
    const options = JSON.stringify({ acknowledge: true, ...this.trace });
    this.session = session;
    this.request = session.request(PUBLISH, `,${options},${JSON.stringify(this.topic)}${this.#payload}`);
    this.request.answer.catch(() => {}); // its task may await it only in a later turn
  }
}

/** Keeps the order of publications across sessions. */
class Publisher {
  #connection;
  /** In the order of their beginning. @type {Set<Publication>} */
  #open = new Set();
  /** The session of the latest attempt. @type {Session | undefined} */
  #session;

  /** @param {Connection} connection */
  constructor(connection) {
    this.#connection = connection;
  }

  /**
   * Repeats end DEFAULT_TIMEOUT after the first failure.
   * @param {Publication} publication
   * @param {TraceOptions | undefined} trace
   */
  async publish(publication, trace) {
    publication.trace = trace;
    this.#open.add(publication);
    try {
      for (let deadline; ; deadline ??= performance.now() + DEFAULT_TIMEOUT) {
        if (publication.unsent) await this.#send(publication, deadline ?? performance.now() + DEFAULT_TIMEOUT);
        try {
          await publication.request?.answer;
          return;
        } catch (error) {
          if (!(error instanceof SessionLostError && error.notExecuted)) throw error;
        }
      }
    } finally {
      this.#open.delete(publication);
    }
  }

  /**
   * @param {Publication} publication
   * @param {number} deadline
   */
  async #send(publication, deadline) {
    if (publication.session) await waitAny([publication.session.ended], deadline - performance.now()); // it may still be closing
    const session = this.#connection.usable ?? (await this.#connection.wait(deadline - performance.now()));
    if (!session || performance.now() >= deadline) {
      if (publication.unsent) throw notConnected(this.#connection.failure);
      return;
    }
    // The first one to find a new session sends all that wait, whichever task wakes first.
    for (const waiting of session === this.#session ? [publication] : this.#open) waiting.send(session);
    this.#session = session;
  }
}

module.exports = { Publication, Publisher };
