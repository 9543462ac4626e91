// Makes calls and publications, and repeats them where that is safe.
'use strict';
const { randomBytes } = require('node:crypto');
const { checkOptions, checkPayload, checkUri, isDuration } = require('./checks');
const { CallError, PAYLOAD_SIZE_EXCEEDED, SessionLostError, notConnected, text } = require('./errors');
const { Flag, settled, waitAny } = require('./flag');
const { REFUSALS } = require('./session');

/** @import { CallOptions, Kwargs } from '..' */
/** @import { Connection } from './connection' */
/** @import { LocalSession } from './local' */
/** @import { Session } from './session' */

const DEFAULT_TIMEOUT = 10_000;
const FIRST_BACKOFF = 20;
const MAX_BACKOFF = 500;
// A repeat with less time than this would turn a refusal into a timeout, which says less.
const MIN_ATTEMPT = 100;

class Call {
  /** Set by the caller to give the call up. */
  canceled = new Flag();
  /** A call that has delivered a partial result is never repeated: the caller would get that result twice. */
  progressed = false;

  /**
   * @param {string} uri
   * @param {any[]} args
   * @param {CallOptions} options
   * @param {(value: any) => void} [onProgress]
   */
  constructor(uri, args, options, onProgress) {
    checkUri(uri);
    checkOptions(options, ['kwargs', 'idempotent', 'timeout', 'transactionHash']);
    const { kwargs = {}, idempotent = false, timeout = onProgress ? null : DEFAULT_TIMEOUT } = options;
    checkPayload(args, kwargs);
    if (timeout !== null && !isDuration(timeout)) {
      throw new TypeError(`timeout: ${text(timeout)} is not a positive number of milliseconds`);
    }
    if (typeof (options.transactionHash ?? '') !== 'string') {
      throw new TypeError(`transactionHash: ${text(options.transactionHash)} is not a string`);
    }
    this.uri = uri;
    this.args = args;
    this.kwargs = kwargs;
    this.idempotent = idempotent;
    this.timeout = timeout ?? Infinity;
    this.transactionHash = options.transactionHash || randomBytes(16).toString('hex');
    this.onProgress = onProgress;
  }

  /**
   * Returns the result. Without a timeout, repeats end DEFAULT_TIMEOUT after the first failure.
   * @param {Connection} connection
   * @param {(uri: string) => LocalSession | undefined} local an attempt goes to the routers unless this returns a session
   */
  async perform(connection, local) {
    const deadline = performance.now() + this.timeout;
    let repeatUntil = deadline;
    let backoff = FIRST_BACKOFF;
    /** @type {CallError | undefined} */
    let failure;
    for (;;) {
      const patience = repeatUntil < Infinity ? repeatUntil - performance.now() : DEFAULT_TIMEOUT;
      const session = local(this.uri) ?? (await connection.wait(patience, this.canceled));
      if (!session || this.canceled.isSet) throw failure ?? notConnected(connection.failure);
      try {
        return await this.#attempt(session, deadline);
      } catch (error) {
        if (!(error instanceof CallError)) throw error;
        const repeat = this.mayRepeat(error, session.abilities.x_marks_refusals === true);
        if (failure && !failure.notExecuted) error.notExecuted = false; // an earlier attempt may have been executed
        failure = error;
        if (repeatUntil === Infinity) repeatUntil = performance.now() + DEFAULT_TIMEOUT;
        if (!repeat || performance.now() + MIN_ATTEMPT >= repeatUntil) throw error;
      }
      const pause = (backoff * (1 + Math.random())) / 2;
      await waitAny([this.canceled], Math.min(pause, repeatUntil - performance.now() - MIN_ATTEMPT));
      backoff = Math.min(2 * backoff, MAX_BACKOFF);
    }
  }

  /**
   * @param {CallError} error
   * @param {boolean} marksRefusals
   */
  mayRepeat(error, marksRefusals) {
    if (this.progressed || error.error === PAYLOAD_SIZE_EXCEEDED) return false;
    if (error.notExecuted) return true;
    const perhapsRefused = REFUSALS.includes(error.error) && !marksRefusals;
    return this.idempotent && (error instanceof SessionLostError || error.error === 'wamp.error.canceled' || perhapsRefused);
  }

  /**
   * @param {Session | LocalSession} session
   * @param {number} deadline
   */
  async #attempt(session, deadline) {
    const remaining = deadline - performance.now();
    const options = {
      transaction_hash: this.transactionHash,
      timeout: remaining < Infinity ? wireTimeout(remaining, session.abilities.x_timeout_unit) : undefined,
      receive_progress: this.onProgress ? true : undefined,
    };
    const { result, cancel } = session.call(this.uri, this.args, this.kwargs, options, (value) => {
      this.progressed = true;
      this.onProgress?.(value);
    });
    const answered = settled(result);
    await waitAny([answered, this.canceled], remaining);
    if (answered.isSet) return result;
    cancel();
    if (this.canceled.isSet) throw new CallError('wamp.error.canceled', ['the caller has canceled the call']);
    throw new CallError('wamp.error.timeout', [`no result from ${this.uri} within ${this.timeout} ms`]);
  }
}

/**
 * Publishes an event. If the session closes before the event is sent, it waits for the next session.
 * @param {Connection} connection
 * @param {string} topic
 * @param {any[]} args
 * @param {Kwargs | undefined} kwargs
 */
async function publish(connection, topic, args, kwargs) {
  const deadline = performance.now() + DEFAULT_TIMEOUT;
  while (performance.now() < deadline) {
    const session = await connection.wait(deadline - performance.now());
    if (!session) break;
    try {
      await session.request((wamp) => wamp.publish(topic, args, kwargs, { acknowledge: true }));
      return;
    } catch (error) {
      if (!(error instanceof SessionLostError && error.notExecuted)) throw error;
    }
    await waitAny([session.ended], deadline - performance.now());
  }
  throw notConnected(connection.failure);
}

/**
 * Returns the option timeout in the router's unit. It is never 0, which means no timeout.
 * @param {number} milliseconds
 * @param {string | undefined} unit
 */
function wireTimeout(milliseconds, unit) {
  return Math.max(1, Math.ceil(unit === 's' ? milliseconds / 1000 : milliseconds));
}

module.exports = { Call, DEFAULT_TIMEOUT, publish, wireTimeout };
