// The errors of handlers and of requests.
'use strict';
const { describe } = require('./node/values');

/** @import { Kwargs, Logger } from '..' */

const CANCELED = 'wamp.error.canceled';
const TIMEOUT = 'wamp.error.timeout';
const UNAVAILABLE = 'wamp.error.unavailable';
const FEATURE_NOT_SUPPORTED = 'wamp.error.feature_not_supported';
const NO_SUCH_PROCEDURE = 'wamp.error.no_such_procedure';
const NO_AVAILABLE_CALLEE = 'wamp.error.no_available_callee';
const NOT_CONNECTED = 'wamp.error.not_connected';
const RUNTIME_ERROR = 'wamp.error.runtime_error';
const INVALID_ARGUMENT = 'wamp.error.invalid_argument';
const INVALID_PAYLOAD = 'wamp.error.invalid_payload';
const PAYLOAD_SIZE_EXCEEDED = 'wamp.error.payload_size_exceeded';
const MAX_CAUSES = 10;
const REFERENCE_LENGTH = 12;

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

/** The session ended before the answer. A callee can send the same URI, but that results in a plain CallError. */
class SessionLostError extends CallError {
  /**
   * @param {string} cause
   * @param {boolean} notExecuted
   */
  constructor(cause, notExecuted) {
    super('wamp.error.session_lost', [cause], {}, notExecuted);
  }
}

/** The program's token function has returned no token, as in a page whose user is logged out. */
class NoTokenError extends Error {}

/** A message cannot be sent. */
class PayloadError extends Error {
  /**
   * @param {string} error INVALID_PAYLOAD or PAYLOAD_SIZE_EXCEEDED
   * @param {string} reason it quotes no value and no error of the program, because a remote caller may get it
   * @param {unknown} [cause] the details for the program itself
   */
  constructor(error, reason, cause) {
    super(reason, cause === undefined ? undefined : { cause });
    this.error = error;
  }

  /** The cause as the end of an error text, or '' if there is none. */
  get details() {
    return this.cause === undefined ? '' : ` (${text(this.cause)})`;
  }

  /** Returns the error for the call or publication whose arguments cannot be sent. */
  forCaller() {
    const message = `the arguments cannot be sent: ${this.message}${this.details}`;
    return this.error === INVALID_PAYLOAD ? new TypeError(message, { cause: this }) : new CallError(this.error, [message], {}, true);
  }

  /**
   * Returns the error text for a call whose answer cannot be sent.
   * @param {string} procedure
   */
  forAnswer(procedure) {
    return `the answer of ${procedure} cannot be sent: ${this.message}`;
  }
}

/**
 * @param {string} cause
 * @param {string} [refusal] the URI with which the log-in was refused
 */
function notConnected(cause, refusal) {
  return new CallError(NOT_CONNECTED, [cause], refusal ? { cause: refusal } : {}, true);
}

/**
 * Reports whether a publication has failed because the connection was lost or missing.
 * @param {unknown} error
 */
function isFromConnection(error) {
  return error instanceof SessionLostError || (error instanceof CallError && error.error === NOT_CONNECTED);
}

/** The errors of requests that were refused or aborted because the Service was stopping. @type {WeakSet<any>} */
const stopErrors = new WeakSet();

/**
 * Marks a request's error as caused by the stop of the Service, unless it came from a callee. It returns the error.
 * @param {unknown} error
 */
function markStopError(error) {
  if (error instanceof SessionLostError || (error instanceof CallError && error.notExecuted)) stopErrors.add(error);
  return error;
}

/**
 * Reports whether a request failed with this error because the Service was stopping.
 * @param {unknown} error
 */
function isFromStop(error) {
  return [error, ...causesOf(error)].some((each) => stopErrors.has(each));
}

/**
 * Reports whether the stop of the Service has canceled Registration.ready with this error.
 * @param {unknown} error
 */
function isCanceledByStop(error) {
  return [error, ...causesOf(error)].some((each) => stopErrors.has(each) && each instanceof CallError && each.error === CANCELED);
}

/**
 * Describes any value in one line, also one that refers to itself.
 * @param {unknown} value
 */
function text(value) {
  if (typeof value === 'string') return value;
  if (value instanceof Error) return `${value.name}: ${value.message}`;
  return describe(value);
}

/**
 * Returns an error's chain of causes, which are errors or strings. For an AggregateError it follows the first of its errors.
 * @param {unknown} error
 */
function causesOf(error) {
  const chain = [error];
  while (error instanceof Error && chain.length <= MAX_CAUSES) {
    error = error.cause ?? (error.name === 'AggregateError' ? /** @type {AggregateError} */ (error).errors?.[0] : undefined);
    if (chain.includes(error)) break;
    if (error instanceof Error || typeof error === 'string') chain.push(error);
  }
  return chain.slice(1);
}

/**
 * Describes a thrown value for the log. It leaves out an error's properties, where HTTP libraries keep credentials.
 * @param {unknown} error
 */
function trace(error) {
  const first = (error instanceof Error && error.stack) || text(error);
  return [first, ...causesOf(error).map(text)].join('\ncaused by ');
}

/**
 * Returns random hexadecimal digits for a name that need not be secret.
 * @param {number} length
 */
function randomDigits(length) {
  return Array.from({ length }, () => Math.floor(16 * Math.random()).toString(16)).join('');
}

/**
 * Logs a handler's unexpected error with a new reference, and returns the text for the caller. The error's own text may hold a secret.
 * @param {Logger} logger
 * @param {string} procedure
 * @param {string} description of the error
 */
function reportFailure(logger, procedure, description) {
  const reference = randomDigits(REFERENCE_LENGTH);
  logger.error(`the handler of ${procedure} failed (reference ${reference}): ${description}`);
  return `the handler failed (reference ${reference})`;
}

/**
 * Reports whether an error is a wamp.* error from a nested call of a handler. The caller must not mistake its URI for the outcome of the
 * outer call.
 * @param {unknown} error
 */
function isNested(error) {
  return error instanceof CallError && error.error.startsWith('wamp.');
}

module.exports = {
  CANCELED, FEATURE_NOT_SUPPORTED, INVALID_ARGUMENT, INVALID_PAYLOAD, NO_AVAILABLE_CALLEE, NO_SUCH_PROCEDURE, PAYLOAD_SIZE_EXCEEDED,
  RUNTIME_ERROR, TIMEOUT, UNAVAILABLE,
  ApplicationError, CallError, NoTokenError, PayloadError, SessionLostError, markStopError, isCanceledByStop, isFromConnection, isFromStop,
  isNested, notConnected, randomDigits, reportFailure, text, trace,
};
