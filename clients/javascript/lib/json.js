// WAMP's JSON, in which binary data is a string: the character \0 and base64.
'use strict';
const { Conversion } = require('./encoding');
const { fitsNumber, restoreIntegers } = require('./integers');
const { byteLength, fromBase64, toBase64 } = require('./node/values');

/** @import { Serializer } from './serializer' */

// Searching for a wrong character is several times faster than matching all right ones.
const NOT_BASE64 = /[^A-Za-z0-9+/=]/;
const PADDING = ['=', '=='];
// A longer array that begins with a number is probably a series of numbers.
const LONG_ARRAY = 64;
// The most UTF-8 bytes for one UTF-16 code unit.
const MAX_BYTES_PER_UNIT = 3;
// JSON.stringify writes a number of this size or more with an exponent.
const EXPONENT_FROM = 1e21;
// Binary data of this size or more bypasses JSON.stringify, which takes several times longer to quote base64 than it takes to compute it.
const LARGE_BINARY = 1024;
// Base64 of this length or more is checked by decoding it, which is ten times faster than a search. A shorter text is searched first,
// because the exception for each of many wrong ones would block the event loop.
const LONG_BASE64 = 512;

/** Converts one value for JSON.stringify. */
class JsonConversion extends Conversion {
  /** The string that JSON.stringify writes in place of each literal. It is empty if the value has none. */
  #placeholder = '';
  /** The literals in the order in which JSON.stringify has met them. @type {string[]} */
  #literals = [];

  /** @param {number} value */
  largeNumber(value) {
    if (Math.abs(value) >= EXPONENT_FROM || fitsNumber(String(value))) return value;
    // JSON.stringify would pad the digits with zeros, and the receiver would read another integer.
    return this.#literal(value.toExponential());
  }

  /** @param {bigint} value */
  integer(value) {
    return this.#literal(String(value));
  }

  /** @param {Uint8Array} value */
  bytes(value) {
    return value.length < LARGE_BINARY ? `\0${toBase64(value)}` : this.#literal(`"\\u0000${toBase64(value)}"`);
  }

  /**
   * Returns a stand-in for JSON text that JSON.stringify cannot write, or only slowly.
   * @param {string} text
   */
  #literal(text) {
    this.#placeholder = 'wamp-literal';
    return {
      toJSON: () => {
        this.#literals.push(text);
        return this.#placeholder;
      },
    };
  }

  /**
   * @param {unknown} plain the result of convert
   * @returns {string}
   */
  stringify(plain) {
    const text = JSON.stringify(plain) ?? 'null';
    if (!this.#placeholder) return text;
    const [first, ...pieces] = text.split(`"${this.#placeholder}"`);
    if (pieces.length === this.#literals.length) return pieces.reduce((joined, piece, i) => joined + this.#literals[i] + piece, first);
    // A string of the program looks like the placeholder.
    this.#placeholder += Math.random();
    this.#literals = [];
    return this.stringify(plain);
  }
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
  if (part.length % 4 === 1 && part.charCodeAt(0) === 0) container[key] = readBinary(part.slice(1)) ?? part;
  return false;
}

/**
 * Returns the bytes of a text, or undefined if it is not base64.
 * @param {string} text whose length is a multiple of four
 */
function readBinary(text) {
  if (text.length < LONG_BASE64) return isBase64(text) ? fromBase64(text) : undefined;
  const padding = text.endsWith('==') ? 2 : text.endsWith('=') ? 1 : 0;
  try {
    const bytes = fromBase64(text);
    // A text with white space has fewer bytes.
    return bytes.length === (text.length / 4) * 3 - padding ? bytes : undefined;
  } catch (error) {
    if (error instanceof TypeError) throw error; // the runtime lacks the decoder
    return undefined;
  }
}

/** @param {string} text whose length is a multiple of four */
function isBase64(text) {
  const paddingAt = text.indexOf('=');
  return (paddingAt < 0 || PADDING.includes(text.slice(paddingAt))) && !NOT_BASE64.test(text);
}

/** @type {Serializer<string, string>} */
const json = {
  protocol: 'wamp.2.json',
  separatorSize: 1,
  encode(value, name) {
    const conversion = new JsonConversion();
    return conversion.encode(value, name, (plain) => conversion.stringify(plain));
  },
  kindOf: (value) => (value[0] === '[' ? 'array' : value[0] === '{' ? 'object' : 'other'),
  isEmpty: (value) => value.length === 2,
  join: (values) => values.join(','),
  array: (items) => `[${items.length === 1 ? items[0] : items.join(',')}]`,
  message(fields, values) {
    let text = JSON.stringify(fields).slice(0, -1);
    for (const value of values) text += `,${value}`;
    return `${text}]`;
  },
  size: byteLength,
  fits: (value, limit) => value.length * MAX_BYTES_PER_UNIT <= limit || byteLength(value) <= limit,
  asReceived: (message) => message,
  decode,
};

module.exports = { json };
