// WAMP's JSON, in which binary data is a string: the character \0 and base64.
//
// Arguments are encoded as soon as the program passes them, and each message that carries them is put together from text. So a call sends
// the data that it was given, whatever the program does with it afterwards.
'use strict';
const { encodeValue } = require('./encoding');
const { INVALID_PAYLOAD, PAYLOAD_SIZE_EXCEEDED, PayloadError } = require('./errors');
const { restoreIntegers } = require('./integers');
const { ERROR, INVOCATION } = require('./messages');
const { byteLength, fromBase64 } = require('./node/values');

const BINARY = /^\0[A-Za-z0-9+/]*={0,2}$/;
const ENCRYPTED = 'an encrypted payload (enc_algo) cannot be read';
// A longer array that begins with a number is probably a series of numbers.
const LONG_ARRAY = 64;
// The most UTF-8 bytes for one UTF-16 code unit.
const MAX_BYTES_PER_UNIT = 3;

/**
 * Encodes the package's own values, which need no conversion, as message fields, each preceded by a comma.
 * @param {...unknown} values
 */
function fields(...values) {
  return `,${JSON.stringify(values).slice(1, -1)}`;
}

/**
 * Encodes args and kwargs as the trailing fields of a message. It throws PayloadError, also for fields that would make a router end the
 * session, such as a forwarded encrypted payload.
 * @param {unknown} args
 * @param {unknown} [kwargs]
 */
function payload(args, kwargs) {
  const list = encodeValue(args ?? [], 'args');
  if (list[0] !== '[') throw new PayloadError(INVALID_PAYLOAD, 'the arguments are not an array');
  const keywords = kwargs === undefined || kwargs === null ? '{}' : encodeValue(kwargs, 'kwargs');
  if (keywords === '{}') return list === '[]' ? '' : `,${list}`;
  if (keywords[0] !== '{') throw new PayloadError(INVALID_PAYLOAD, 'the keyword arguments are not an object');
  return `,${list},${keywords}`;
}

/**
 * Reports whether the field with a message's arguments holds an encrypted payload, which is binary data.
 * @param {unknown} args
 */
function isEncrypted(args) {
  return args !== undefined && args !== null && !Array.isArray(args);
}

/**
 * Returns a message, or throws PayloadError. A router ends the session for a message above its limit.
 * @param {number} type
 * @param {number} request
 * @param {string} rest
 * @param {number} maxSize in bytes
 */
function encode(type, request, rest, maxSize) {
  const encoded = type === ERROR ? `[${ERROR},${INVOCATION},${request}${rest}]` : `[${type},${request}${rest}]`;
  if (encoded.length * MAX_BYTES_PER_UNIT <= maxSize) return encoded;
  const size = byteLength(encoded);
  if (size > maxSize) throw new PayloadError(PAYLOAD_SIZE_EXCEEDED, `the message has ${size} bytes, and the limit is ${maxSize}`);
  return encoded;
}

/**
 * @param {string} text
 * @returns {any[]}
 */
function decode(text) {
  const message = JSON.parse(text);
  if (restoreBinary(message)) restoreIntegers(message, text);
  return message;
}

/**
 * Replaces the strings that hold binary data in a parsed array or object, and reports whether it has a number that may be rounded. This
 * one pass is cheaper than searching the text for both.
 * @param {any} container
 * @returns {boolean}
 */
function restoreBinary(container) {
  let rounded = false;
  if (Array.isArray(container)) {
    const isSeries = container.length > LONG_ARRAY && typeof container[0] === 'number';
    for (let i = isSeries ? countSafeNumbers(container) : 0; i < container.length; i++) {
      const item = container[i];
      if (typeof item === 'number' ? Math.abs(item) > Number.MAX_SAFE_INTEGER : restorePart(container, i, item)) rounded = true;
    }
    return rounded;
  }
  // The engine runs this loop without creating the array of Object.keys.
  for (const key in container) {
    if (!Object.prototype.hasOwnProperty.call(container, key)) continue;
    const value = container[key];
    if (typeof value === 'number' ? Math.abs(value) > Number.MAX_SAFE_INTEGER : restorePart(container, key, value)) rounded = true;
  }
  return rounded;
}

/**
 * Returns how many items at the start of an array are numbers that cannot have been rounded. The engine reads a long series of numbers
 * much faster in a loop of its own.
 * @param {unknown[]} array
 */
function countSafeNumbers(array) {
  for (let i = 0; i < array.length; i++) {
    const item = array[i];
    if (typeof item !== 'number' || Math.abs(item) > Number.MAX_SAFE_INTEGER) return i;
  }
  return array.length;
}

/**
 * Does the work of restoreBinary for a part that is not a number.
 * @param {any} container
 * @param {string | number} key
 * @param {unknown} part
 */
function restorePart(container, key, part) {
  if (typeof part !== 'string') return typeof part === 'object' && part !== null && restoreBinary(part);
  if (part.length % 4 === 1 && part.charCodeAt(0) === 0 && BINARY.test(part)) container[key] = fromBase64(part.slice(1));
  return false;
}

module.exports = { ENCRYPTED, decode, encode, fields, isEncrypted, payload };
