// Publishes events, and retries a publication if it is certain that no router has published it.
'use strict';
const { ATTRIBUTE_OPTIONS, isOmitted, toAttributeOptions } = require('./audiences');
const { RETRY_TIME } = require('./calls');
const { checkOptions, checkUri, encodeArguments } = require('./checks');
const { RESERVED_IN_EVENTS, copyCustom, toSharedOptions } = require('./custom');
const { SessionLostError, notConnected, text } = require('./errors');
const { waitAny } = require('./flag');
const { PUBLISH } = require('./messages');

/** @import { PublishOptions } from '..' */
/** @import { Connection } from './connection' */
/** @import { PublishPromise } from './losses' */
/** @import { Serializer } from './serializer' */
/** @import { Request, Session } from './session' */
/** @import { TraceOptions } from './traces' */

/** @typedef {{name: string, expected: string, accepts: (value: any) => boolean}} OptionRule */

/** @param {string} name */
const flag = (name) => ({ name, expected: 'true or false', accepts: (/** @type {any} */ value) => typeof value === 'boolean' });

/**
 * @param {string} name
 * @param {string} type
 */
const list = (name, type) => ({
  name,
  expected: `an array of ${type}s`,
  accepts: (/** @type {any} */ value) => Array.isArray(value) && [...value].every((item) => typeof item === type),
});

/** Maps options of publish to their WAMP names and type checks. @type {Record<string, OptionRule>} */
const WAMP_OPTIONS = {
  retain: flag('retain'),
  excludeMe: flag('exclude_me'),
  eligible: list('eligible', 'number'),
  eligibleAuthid: list('eligible_authid', 'string'),
  eligibleAuthrole: list('eligible_authrole', 'string'),
  exclude: list('exclude', 'number'),
  excludeAuthid: list('exclude_authid', 'string'),
  excludeAuthrole: list('exclude_authrole', 'string'),
};
const OPTIONS = ['kwargs', 'custom', ...Object.keys(WAMP_OPTIONS), ...ATTRIBUTE_OPTIONS];
/** The default of publish's options. @type {PublishOptions} */
const NO_OPTIONS = Object.freeze({});

/**
 * Returns a copy of the options for PUBLISH.
 * @param {PublishOptions} options
 */
function toWampOptions(options) {
  /** @type {Record<string, unknown>} */
  const converted = {};
  if (options === NO_OPTIONS) return converted;
  for (const option of /** @type {(keyof PublishOptions)[]} */ (Object.keys(WAMP_OPTIONS))) {
    if (isOmitted(options, option)) continue;
    const value = options[option];
    const { name, expected, accepts } = WAMP_OPTIONS[option];
    if (!accepts(value)) throw new TypeError(`${option}: ${text(value)} is not ${expected}`);
    converted[name] = Array.isArray(value) ? [...value] : value;
  }
  return Object.assign(converted, toAttributeOptions(options));
}

/** An event to publish, with the session and request of the latest attempt to send it. */
class Publication {
  /** @type {TraceOptions | undefined} */
  trace;
  /** @type {Session | undefined} */
  session;
  /** @type {Request | undefined} */
  request;
  /** The promise that Service.publish has returned. @type {PublishPromise | undefined} */
  outcome;

  /**
   * @param {Serializer} serializer
   * @param {string} topic
   * @param {readonly any[]} args
   * @param {PublishOptions} options
   */
  constructor(serializer, topic, args, options) {
    checkUri(topic);
    checkOptions(options, OPTIONS);
    this.topic = topic;
    this.options = toWampOptions(options);
    this.custom = copyCustom(options.custom, RESERVED_IN_EVENTS);
    this.payload = encodeArguments(serializer, args, options.kwargs ?? undefined);
  }

  /** Whether it is certain that the event has reached no subscriber and no history. */
  get unsent() {
    return this.request?.unsent ?? true;
  }

  /** @param {Session} session */
  send(session) {
    if (!this.unsent || session === this.session) return;
    const options = { acknowledge: true, ...this.options, ...toSharedOptions(this.custom), ...this.trace };
    this.session = session;
    this.request = session.request(PUBLISH, [options, this.topic], undefined, this.payload);
  }
}

/** Keeps the order of publications across sessions. */
class Publisher {
  #connection;
  /** The unfinished publications, oldest first. @type {Set<Publication>} */
  #open = new Set();
  /** The session of the latest attempt. @type {Session | undefined} */
  #session;

  /** @param {Connection} connection */
  constructor(connection) {
    this.#connection = connection;
  }

  /**
   * Sends publication until a router accepts it. Retries end RETRY_TIME after the first failure.
   * @param {Publication} publication
   * @param {TraceOptions | undefined} trace
   */
  publish(publication, trace) {
    publication.trace = trace;
    this.#open.add(publication);
    const session = this.#connection.usableNow;
    if (!session || session !== this.#session) return this.#retry(publication);
    publication.send(session);
    const { answer } = /** @type {Request} */ (publication.request);
    return answer.then(() => void this.#open.delete(publication), () => this.#retry(publication));
  }

  /**
   * Does the work of publish for a publication that waits for a session, or whose first attempt has failed.
   * @param {Publication} publication
   */
  async #retry(publication) {
    try {
      let deadline = publication.request && performance.now() + RETRY_TIME;
      for (; ; deadline ??= performance.now() + RETRY_TIME) {
        if (publication.unsent) await this.#send(publication, deadline ?? performance.now() + RETRY_TIME);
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
    // The previous attempt's session may still be closing.
    if (publication.session) await waitAny([publication.session.ended], deadline - performance.now());
    const session = this.#connection.usableNow ?? (await this.#connection.wait(deadline - performance.now()));
    if (!session || performance.now() >= deadline) {
      if (publication.unsent) throw notConnected(this.#connection.failure, this.#connection.refusal);
      return;
    }
    // The first task to get a new session sends all waiting publications, which keeps their order.
    for (const waiting of session === this.#session ? [publication] : this.#open) {
      waiting.send(session);
      waiting.request?.answer.catch(() => {}); // avoids an unhandled rejection before the publication's task awaits the answer
    }
    this.#session = session;
  }
}

exports.NO_OPTIONS = NO_OPTIONS;
exports.Publication = Publication;
exports.Publisher = Publisher;
