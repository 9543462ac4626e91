// Checks of arguments, so that a mistake is reported where it is made.
'use strict';
const { PayloadError, text } = require('./errors');
const { MAX_DELAY } = require('./flag');
const { payload } = require('./payloads');

/** @import { Serializer } from './serializer' */

/**
 * @param {unknown} uri
 * @param {string} match
 */
function isUri(uri, match = 'exact') {
  return typeof uri === 'string' && (match === 'exact' ? /^[^\s.#]+(\.[^\s.#]+)*$/ : /^[^\s#]*$/).test(uri);
}

/**
 * @param {unknown} uri
 * @param {string} match
 */
function checkUri(uri, match = 'exact') {
  checkChoice('match', match, ['exact', 'prefix', 'wildcard']);
  if (!isUri(uri, match)) throw new TypeError(`"${text(uri)}" is not a URI such as com.example.name`);
}

/**
 * @param {string} name
 * @param {string} value
 * @param {string[]} choices
 */
function checkChoice(name, value, choices) {
  if (!choices.includes(value)) throw new TypeError(`${name}: "${value}" is not one of ${choices.join(', ')}`);
}

/**
 * @param {object} options
 * @param {string[]} known
 */
function checkOptions(options, known) {
  if (typeof options !== 'object' || options instanceof Map) throw new TypeError('the options must be an object');
  for (const name of Object.keys(options)) checkChoice('option', name, known);
}

/**
 * @param {string} name
 * @param {number | undefined} value undefined for an option that is left out
 */
function checkPositiveInteger(name, value) {
  if (value === undefined) return;
  if (!Number.isSafeInteger(value) || value <= 0) throw new TypeError(`${name}: ${text(value)} is not a positive integer`);
}

/** @param {unknown} handler */
function checkFunction(handler) {
  if (typeof handler !== 'function') throw new TypeError(`expected a function, got ${text(handler)}`);
}

/**
 * Returns the arguments of a call or publication as the last fields of its message.
 * @param {Serializer} serializer
 * @param {unknown} args
 * @param {unknown} kwargs
 */
function encodeArguments(serializer, args, kwargs) {
  if (!Array.isArray(args)) throw new TypeError(`the arguments must be an array, got ${text(args)}`);
  if (kwargs !== undefined && (typeof kwargs !== 'object' || kwargs === null || Array.isArray(kwargs))) {
    throw new TypeError(`kwargs must be an object, got ${text(kwargs)}`);
  }
  try {
    return payload(serializer, args, kwargs);
  } catch (error) {
    throw error instanceof PayloadError ? error.forCaller() : error;
  }
}

/**
 * Returns the entries of an object whose values must be strings. Its errors quote no value, which may be a secret.
 * @param {string} option
 * @param {unknown} given
 * @param {(name: string) => void} checkName
 * @returns {[string, string][]}
 */
function stringEntries(option, given, checkName) {
  // Accept only plain objects: Object.entries would miss the content of a Map, a Headers or a Promise.
  if (Object.prototype.toString.call(given) !== '[object Object]') throw new TypeError(`${option} must be a plain object`);
  const entries = Object.entries(/** @type {object} */ (given));
  for (const [name, value] of entries) {
    checkName(name);
    if (typeof value !== 'string') throw new TypeError(`${option}: the value of "${name}" is not a string`);
  }
  return entries;
}

/** @param {unknown} milliseconds */
function isDuration(milliseconds) {
  return typeof milliseconds === 'number' && milliseconds > 0 && milliseconds <= MAX_DELAY;
}

module.exports = {
  checkChoice, checkFunction, checkOptions, checkPositiveInteger, checkUri, encodeArguments, isDuration, isUri, stringEntries,
};
