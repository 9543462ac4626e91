// WAMP's JSON, in which binary data is a string: the character \0 and base64.
//
// Arguments are encoded on entry, and each message that carries them is put together from text. So a call sends the data
// that it was given, whatever the program does with it afterwards.
'use strict';
const { INVALID_PAYLOAD, PAYLOAD_SIZE_EXCEEDED, PayloadError, text: describe } = require('./errors');
const { ERROR, INVOCATION } = require('./messages');
const { byteLength, fromBase64, toBase64 } = require('./node/values');

/** @import { Kwargs } from '..' */

const BINARY = /^\0[A-Za-z0-9+/]*={0,2}$/;
const MAX_DEPTH = 1000;
// The most bytes of UTF-8 for one unit of a string.
const MAX_BYTES_PER_UNIT = 3;

/**
 * Returns values as the fields of a message, each behind a comma. It throws PayloadError for a value whose content JSON
 * would lose, such as a Map or NaN.
 * @param {...unknown} values
 */
function fields(...values) {
  try {
    return `,${JSON.stringify(toJson(values, '', 0)).slice(1, -1)}`;
  } catch (error) {
    throw new PayloadError(INVALID_PAYLOAD, `not valid JSON: ${describe(error)}`);
  }
}

/**
 * Returns the last fields of a message with arguments.
 * @param {readonly unknown[]} args
 * @param {Kwargs} [kwargs]
 */
function payload(args, kwargs) {
  if (kwargs && (Object.keys(kwargs).length > 0 || Symbol.iterator in kwargs)) return fields(args, kwargs);
  return args.length > 0 ? fields(args) : '';
}

/**
 * Returns a value that JSON.stringify writes without a loss. It copies only the parts that have to change.
 * @param {any} value
 * @param {string | number} key
 * @param {number} depth
 * @returns {unknown}
 */
function toJson(value, key, depth) {
  if (typeof value === 'number' && !Number.isFinite(value)) throw refusal(String(value), key);
  if (typeof key === 'number' && (typeof value === 'function' || typeof value === 'symbol')) throw refusal(`a ${typeof value}`, key);
  if (typeof value !== 'object' || value === null) return value;
  if (depth > MAX_DEPTH) throw new TypeError('a value refers to itself, or is nested too deeply');
  if (value instanceof Uint8Array) return `\0${toBase64(value)}`;
  if (value instanceof Date && Number.isNaN(value.getTime())) throw refusal('an invalid Date', key);
  const plain = typeof value.toJSON === 'function' ? value.toJSON(String(key)) : value;
  if (plain !== value) return toJson(plain, key, depth + 1);
  if (Array.isArray(value)) return arrayToJson(value, depth + 1);
  if (Object.getPrototypeOf(value) !== Object.prototype) {
    const kind = Object.prototype.toString.call(value).slice('[object '.length, -1);
    if (kind === 'ArrayBuffer') return `\0${toBase64(new Uint8Array(value))}`;
    if (['String', 'Number', 'Boolean'].includes(kind)) return toJson(value.valueOf(), key, depth);
    if (hidesContent(value, kind)) throw refusal(`a value of type ${value.constructor?.name || kind}`, key);
  }
  return objectToJson(value, depth + 1);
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
 */
function arrayToJson(array, depth) {
  let result = array;
  for (let i = 0; i < array.length; i++) {
    const converted = toJson(array[i], i, depth);
    if (converted === array[i]) continue;
    if (result === array) result = [...array];
    result[i] = converted;
  }
  return result;
}

/**
 * @param {Kwargs} object
 * @param {number} depth
 */
function objectToJson(object, depth) {
  let result = object;
  for (const key of Object.keys(object)) {
    const value = object[key];
    const converted = toJson(value, key, depth);
    if (converted === value) continue;
    if (result === object) result = { ...object };
    result[key] = converted;
  }
  return result;
}

/**
 * @param {string} what
 * @param {string | number} key
 */
function refusal(what, key) {
  return new TypeError(`${what} cannot be sent${typeof key === 'string' && key ? ` (in the property ${key})` : ''}`);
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

module.exports = { decode, encode, fields, payload };
