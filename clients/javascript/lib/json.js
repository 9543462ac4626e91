// WAMP's JSON, in which binary data is a string: the character \0 and base64.
//
// Arguments are encoded as soon as the program passes them, and each message that carries them is put together from text. So a call sends
// the data that it was given, whatever the program does with it afterwards.
'use strict';
const { INVALID_PAYLOAD, PAYLOAD_SIZE_EXCEEDED, PayloadError, text: describe } = require('./errors');
const { ERROR, INVOCATION } = require('./messages');
const { byteLength, fromBase64, toBase64 } = require('./node/values');

/** @import { Kwargs } from '..' */

/**
 * Is called for each value whose content JSON loses, such as NaN or a Map. It may throw to refuse the message.
 * @callback OnLoss
 * @param {string} what
 * @param {boolean} whole whether the value is a whole argument or result that becomes {}
 * @returns {void}
 */

const BINARY = /^\0[A-Za-z0-9+/]*={0,2}$/;
const MAX_DEPTH = 1000;
// The nesting depth of an argument. The fields of a message are at depth 1.
const ARGUMENT_DEPTH = 2;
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
 * Converts and encodes the program's values as message fields. It throws PayloadError.
 * @param {unknown[]} values
 * @param {OnLoss} onLoss
 * @param {number} [argsAt] the index of the arguments, which the keyword arguments follow
 */
function programFields(values, onLoss, argsAt) {
  try {
    const plain = arrayToJson(values, 1, onLoss);
    if (argsAt !== undefined) checkPayload(plain[argsAt], plain[argsAt + 1]);
    return `,${JSON.stringify(plain).slice(1, -1)}`;
  } catch (error) {
    if (error instanceof PayloadError) throw error;
    throw new PayloadError(INVALID_PAYLOAD, `not valid JSON: ${describe(error)}`);
  }
}

/**
 * Encodes args and kwargs as the trailing fields of a message. It throws PayloadError.
 * @param {readonly unknown[]} args
 * @param {Kwargs | undefined} kwargs
 * @param {OnLoss} onLoss
 */
function payload(args, kwargs, onLoss) {
  if (kwargs && (Object.keys(kwargs).length > 0 || Symbol.iterator in kwargs)) return programFields([args, kwargs], onLoss, 0);
  return args.length > 0 ? programFields([args], onLoss, 0) : '';
}

/**
 * Throws PayloadError for arguments that would make a router end the session, such as a forwarded encrypted payload.
 * @param {unknown} args
 * @param {unknown} kwargs
 */
function checkPayload(args, kwargs) {
  if (args !== undefined && args !== null && !Array.isArray(args)) {
    throw new PayloadError(INVALID_PAYLOAD, 'the arguments are not an array');
  }
  if (kwargs !== undefined && (typeof kwargs !== 'object' || Array.isArray(kwargs))) {
    throw new PayloadError(INVALID_PAYLOAD, 'the keyword arguments are not an object');
  }
}

/**
 * Returns the bytes that an item adds to an array, with its comma. It throws PayloadError.
 * @param {unknown} item
 */
function itemSize(item) {
  return byteLength(programFields([item], () => {})); // values that JSON cannot represent are reported when the array is sent
}

/**
 * Returns a value for JSON.stringify, in which binary data is a string. It copies only the parts that have to change.
 * @param {any} value
 * @param {string | number} key
 * @param {number} depth
 * @param {OnLoss} onLoss
 * @returns {unknown}
 */
function toJson(value, key, depth, onLoss) {
  if (typeof value !== 'object' || value === null) {
    if (typeof value === 'number' && !Number.isFinite(value)) onLoss(at(String(value), key), false);
    if (typeof key === 'number' && (typeof value === 'function' || typeof value === 'symbol')) onLoss(`a ${typeof value}`, false);
    return value;
  }
  if (depth > MAX_DEPTH) throw new TypeError('a value refers to itself, or is nested too deeply');
  if (value instanceof Uint8Array) return `\0${toBase64(value)}`;
  if (value instanceof Date && Number.isNaN(value.getTime())) onLoss(at('an invalid Date', key), false);
  const plain = typeof value.toJSON === 'function' ? value.toJSON(String(key)) : value;
  if (plain !== value) return toJson(unwrap(plain, key), key, depth + 1, onLoss);
  if (Array.isArray(value)) return arrayToJson(value, depth + 1, onLoss);
  if (Object.getPrototypeOf(value) !== Object.prototype) {
    const kind = Object.prototype.toString.call(value).slice('[object '.length, -1);
    if (kind === 'ArrayBuffer') return `\0${toBase64(new Uint8Array(value))}`;
    if (['String', 'Number', 'Boolean'].includes(kind)) return toJson(value.valueOf(), key, depth, onLoss);
    if (hidesContent(value, kind)) {
      const whole = depth <= ARGUMENT_DEPTH && JSON.stringify(value) === '{}';
      onLoss(at(`a value of type ${value.constructor?.name || kind}`, key), whole);
    }
  }
  return objectToJson(value, depth + 1, onLoss);
}

/**
 * Calls toJSON repeatedly, and returns the innermost value. If the chain is endless, as with a toJSON that returns `{...this}`, it uses the
 * first result, as JSON.stringify does.
 * @param {any} first the result of a toJSON
 * @param {string | number} key
 */
function unwrap(first, key) {
  let value = first;
  for (let i = 0; i < MAX_DEPTH; i++) {
    if (typeof value !== 'object' || typeof value?.toJSON !== 'function') return value;
    // Skip the toJSON method of binary data and dates, which this module's toJson converts itself.
    if (value instanceof Uint8Array || value instanceof Date) return value;
    const inner = value.toJSON(String(key));
    if (inner === value) return value;
    value = inner;
  }
  return Array.isArray(first) ? [...first] : { ...first, toJSON: undefined };
}

/**
 * Reports whether an instance of a class has content that is not in its properties, as a Map, a stream or an Error does.
 * @param {object} value
 * @param {string} kind the name in its toString tag, which is Object for a program's own classes
 */
function hidesContent(value, kind) {
  if (Symbol.asyncIterator in value || kind === 'Error') return true;
  const isEmpty = Object.keys(value).length === 0;
  return Symbol.iterator in value ? isEmpty || kind !== 'Object' : isEmpty && kind !== 'Object';
}

/**
 * @param {unknown[]} array
 * @param {number} depth
 * @param {OnLoss} onLoss
 */
function arrayToJson(array, depth, onLoss) {
  let result = array;
  for (let i = 0; i < array.length; i++) {
    const converted = toJson(array[i], i, depth, onLoss);
    if (Object.is(converted, array[i])) continue;
    if (result === array) result = [...array];
    result[i] = converted;
  }
  return result;
}

/**
 * @param {Kwargs} object
 * @param {number} depth
 * @param {OnLoss} onLoss
 */
function objectToJson(object, depth, onLoss) {
  let result = object;
  for (const key of Object.keys(object)) {
    const value = object[key];
    const converted = toJson(value, key, depth, onLoss);
    if (Object.is(converted, value)) continue;
    if (result === object) result = { ...object };
    result[key] = converted;
  }
  return result;
}

/**
 * @param {string} what
 * @param {string | number} key
 */
function at(what, key) {
  return typeof key === 'string' && key ? `${what} in the property ${JSON.stringify(key)}` : what;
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
  if (!text.includes('"\\u0000')) return JSON.parse(text);
  return JSON.parse(text, (_, value) => {
    const binary = typeof value === 'string' && value.length % 4 === 1 && BINARY.test(value);
    return binary ? fromBase64(value.slice(1)) : value;
  });
}

module.exports = { decode, encode, fields, itemSize, payload, programFields };
