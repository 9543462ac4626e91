// Calls of a stopping service to its own procedures.
//
// A service that stops has unregistered while its last handlers run, and the routers keep its standby waiting until they
// have answered. If such a handler called a procedure of its own service, the routers would have to activate the standby
// beside it. So that call runs in this process instead, in the term of the handler.
'use strict';
const autobahn = require('autobahn');
const { CallError, PayloadError } = require('./errors');
const { decode, encode } = require('./json');

/** @import { Kwargs } from '..' */
/** @import { Procedure } from './procedures' */

/** Takes the place of Session for both sides of a call. Values are converted as if they had passed a router. */
class LocalSession {
  /** No error of the handler is a refusal. @type {Kwargs} */
  abilities = { x_marks_refusals: true };
  backlog = 0;

  #procedure;
  #term;
  #maxMessageSize;

  /**
   * @param {Procedure} procedure
   * @param {number} term
   * @param {number} maxMessageSize
   */
  constructor(procedure, term, maxMessageSize) {
    this.#procedure = procedure;
    this.#term = term;
    this.#maxMessageSize = maxMessageSize;
  }

  /**
   * @param {string} uri
   * @param {any[]} args
   * @param {Kwargs} kwargs
   * @param {Kwargs} options
   * @param {(value: any) => void} onProgress
   */
  call(uri, args, kwargs, options, onProgress) {
    let payload;
    try {
      payload = this.#convert(args, kwargs);
    } catch (error) {
      throw error instanceof PayloadError ? error.forCaller() : error;
    }
    const interrupt = new AbortController();
    const invocation = {
      procedure: uri,
      term: this.#term,
      transactionHash: options.transaction_hash,
      signal: interrupt.signal,
      details: { _term: this.#term, transaction_hash: options.transaction_hash },
    };
    /** @type {(args: any[], kwargs?: Kwargs) => void} */
    const progress = (...item) => onProgress(toValue(this.#convert(...item)));
    const answer = this.#procedure.begin(this, payload.args, payload.kwargs, invocation, options.receive_progress ? progress : null);
    return { result: this.#result(answer), cancel: () => interrupt.abort() };
  }

  /** @param {Promise<any>} answer */
  async #result(answer) {
    try {
      const value = await answer.catch((error) => {
        const { args, kwargs } = this.#convert(error.args, error.kwargs);
        throw new CallError(error.error, args, kwargs);
      });
      return toValue(value instanceof autobahn.Result ? this.#convert(value.args, value.kwargs) : this.#convert([value]));
    } catch (error) {
      throw error instanceof PayloadError ? new CallError(error.error, [error.forAnswer(this.#procedure.uri)]) : error;
    }
  }

  /**
   * @param {any[]} args
   * @param {Kwargs} kwargs
   * @returns {{args: any[], kwargs: Kwargs}}
   */
  #convert(args, kwargs = {}) {
    return decode(encode([{ args, kwargs }], this.#maxMessageSize))[0];
  }
}

/**
 * Returns the only value of a result, or a Result if it has several, as Autobahn does.
 * @param {{args: any[], kwargs: Kwargs}} payload
 */
function toValue({ args, kwargs }) {
  return args.length > 1 || Object.keys(kwargs).length > 0 ? new autobahn.Result(args, kwargs) : (args[0] ?? null);
}

module.exports = { LocalSession };
