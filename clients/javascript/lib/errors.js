// The errors of handlers and of requests.
'use strict';
const { inspect } = require('node:util');

/** @import { Kwargs } from '..' */

class ApplicationError extends Error {
  /**
   * @param {string} error the URI
   * @param {any[]} args
   * @param {Kwargs} kwargs
   */
  constructor(error, args = [], kwargs = {}) {
    if (!Array.isArray(args)) throw new TypeError(`the arguments of the error ${error} must be an array`);
    super([error, ...args.map(text)].join(': '));
    this.name = new.target.name;
    this.error = error;
    this.args = args;
    this.kwargs = kwargs;
  }
}

class CallError extends ApplicationError {
  /**
   * @param {string} error
   * @param {any[]} [args]
   * @param {Kwargs} [kwargs]
   * @param {boolean} notExecuted
   */
  constructor(error, args, kwargs, notExecuted = false) {
    super(error, args, kwargs);
    this.notExecuted = notExecuted;
  }
}

/** The session ended before the answer. Unlike a URI, this class cannot come from a callee. */
class SessionLostError extends CallError {
  /**
   * @param {string} cause
   * @param {boolean} notExecuted
   */
  constructor(cause, notExecuted) {
    super('wamp.error.session_lost', [cause], {}, notExecuted);
  }
}

/** @param {string} cause */
function notConnected(cause) {
  return new CallError('wamp.error.not_connected', [cause], {}, true);
}

/**
 * Describes any value in one line, also one that refers to itself.
 * @param {unknown} value
 */
function text(value) {
  if (typeof value === 'string') return value;
  if (value instanceof Error) return `${value.name}: ${value.message}`;
  return inspect(value, { depth: 1, breakLength: Infinity });
}

/**
 * Describes a thrown value for the log. It leaves out an error's properties, where HTTP libraries keep credentials.
 * @param {unknown} error
 */
function trace(error) {
  return (error instanceof Error && error.stack) || text(error);
}

module.exports = { ApplicationError, CallError, SessionLostError, notConnected, text, trace };
