// Runs the handlers of procedures.
'use strict';
const { setImmediate: nextTurn, setTimeout: sleep } = require('node:timers/promises');
const { isGeneratorObject } = require('node:util').types;
const autobahn = require('autobahn');
const { isUri } = require('./checks');
const { ApplicationError, CallError, PayloadError, text, trace } = require('./errors');

/** @import { Handler, Invocation, Kwargs, Logger, ProcedureOptions } from '..' */
/** @import { LocalSession } from './local' */
/** @import { Session } from './session' */
/** @typedef {import('node:async_hooks').AsyncLocalStorage<{term: number} | undefined>} Current */

// A generator is paused while more bytes than this wait to be sent.
const MAX_BACKLOG = 1 << 20;

/** A handler, with its registration in the current session and its open calls in all sessions. */
class Procedure {
  /** @type {Set<Promise<unknown>>} */
  running = new Set();

  #handler;
  #options;
  #current;
  #logger;
  /** Autobahn's Registration. @type {any} */
  #registration;
  /** Settles with the answer to the latest REGISTER. @type {Promise<void> | undefined} */
  #opening;

  /**
   * @param {string} uri
   * @param {Handler} handler
   * @param {ProcedureOptions} options
   * @param {Current} current
   * @param {Logger} logger
   */
  constructor(uri, handler, options, current, logger) {
    this.uri = uri;
    this.match = options.match ?? 'exact';
    this.action = `register ${uri}`;
    this.#handler = handler;
    this.#options = options;
    this.#current = current;
    this.#logger = logger;
  }

  /** @param {Session} session */
  isOpen(session) {
    return this.#registration?.session === session.autobahn && this.#registration.active;
  }

  /** @param {Session} session */
  async open(session) {
    /** @type {(args: any[], kwargs: Kwargs, call: any) => Promise<unknown>} */
    const endpoint = (args, kwargs, call) => {
      const [, request, , details] = session.dispatched;
      const invocation = {
        procedure: call.procedure,
        term: details._term ?? 0,
        transactionHash: details.transaction_hash,
        signal: session.accept(request, call.procedure),
        details,
      };
      return this.begin(session, args, kwargs, invocation, call.progress);
    };
    this.#opening = session.request((wamp) => wamp.register(this.uri, endpoint, this.#options)).then((registration) => {
      this.#registration = registration;
    });
    await this.#opening;
  }

  /** @param {Session} session */
  async close(session) {
    await Promise.allSettled([this.#opening]);
    if (!this.isOpen(session)) return;
    await session.request((wamp) => wamp.unregister(this.#registration)).catch(() => {}); // it has ended either way
  }

  /**
   * Starts the handler, and returns its result or rejects with Autobahn's Error.
   * @param {Session | LocalSession} session
   * @param {any[]} args
   * @param {Kwargs} kwargs
   * @param {Invocation} invocation
   * @param {((args: any[], kwargs?: Kwargs) => void) | null} progress
   */
  begin(session, args, kwargs, invocation, progress) {
    const answer = this.#current.run(invocation, () => this.#answer(session, args, kwargs, invocation, progress));
    const forget = () => this.running.delete(answer);
    this.running.add(answer);
    answer.then(forget, forget);
    return answer;
  }

  /**
   * @param {Session | LocalSession} session
   * @param {any[]} args
   * @param {Kwargs} kwargs
   * @param {Invocation} invocation
   * @param {((args: any[], kwargs?: Kwargs) => void) | null} progress
   */
  async #answer(session, args, kwargs, invocation, progress) {
    try {
      const result = await this.#handler(args, kwargs, invocation);
      return isGeneratorObject(result) ? await stream(session, result, invocation.signal, progress) : result;
    } catch (error) {
      let failure;
      try {
        failure = this.#failure(error, invocation);
      } catch {
        this.#logger.error(`the handler of ${invocation.procedure} failed with an error that cannot be described`);
        failure = new autobahn.Error('wamp.error.runtime_error', ['the handler failed']);
      }
      throw failure;
    }
  }

  /**
   * Returns the error for the caller.
   * @param {any} error
   * @param {Invocation} invocation
   */
  #failure(error, invocation) {
    if (error instanceof PayloadError) {
      const message = error.forAnswer(invocation.procedure);
      this.#logger.error(message);
      return new autobahn.Error(error.error, [message]);
    }
    // Such a URI describes the handler's own call. The caller must not take it for the fate of this one.
    const nested = error instanceof CallError && error.error.startsWith('wamp.');
    if (!nested && (error instanceof ApplicationError || error instanceof autobahn.Error) && isUri(error.error)) {
      return new autobahn.Error(error.error, error.args, error.kwargs);
    }
    if (invocation.signal.aborted && error?.name === 'AbortError') {
      return new autobahn.Error('wamp.error.canceled', ['the handler was canceled']);
    }
    this.#logger.error(`the handler of ${invocation.procedure} failed: ${trace(error)}`);
    if (nested) return new autobahn.Error('wamp.error.runtime_error', [error.message], { cause: error.error });
    return new autobahn.Error('wamp.error.runtime_error', [text(error)]);
  }
}

/**
 * Sends each item as a partial result. A caller that takes none gets an array of all items.
 * @param {Session | LocalSession} session
 * @param {AsyncIterable<any> | Iterable<any>} items
 * @param {AbortSignal} signal
 * @param {((args: any[], kwargs?: Kwargs) => void) | null} progress
 */
async function stream(session, items, signal, progress) {
  const collected = [];
  for await (const item of items) {
    signal.throwIfAborted();
    if (!progress) collected.push(item);
    else if (item instanceof autobahn.Result) progress(item.args, item.kwargs);
    else progress([item]);
    while (session.backlog > MAX_BACKLOG) await sleep(10, null, { signal });
    await nextTurn(); // a generator that never waits must not block renewals of the lease
  }
  return progress ? new autobahn.Result() : collected;
}

module.exports = { Procedure };
