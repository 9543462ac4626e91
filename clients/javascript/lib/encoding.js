// Encodes a program's value as WAMP's JSON, and refuses one that would arrive changed.
'use strict';
const { INVALID_PAYLOAD, PayloadError } = require('./errors');
const { fitsNumber } = require('./integers');
const { toBase64 } = require('./node/values');

/** @import { Kwargs } from '..' */

const MAX_DEPTH = 1000;
// The most keys that an error shows of a place. The path into a value that refers to itself is endless.
const MAX_SHOWN_KEYS = 16;
// JSON.stringify writes a number of this size or more with an exponent.
const EXPONENT_FROM = 1e21;
const IDENTIFIER = /^[A-Za-z_$][\w$]*$/;

/** A part of a value cannot be sent. */
class Unsendable extends Error {
  /** The keys that lead to the part, the innermost one first. @type {(string | number)[]} */
  keys = [];
}

/** A number that JSON.stringify cannot write, as JSON text. */
class Literal {
  /** @param {string} text */
  constructor(text) {
    this.text = text;
  }
}

/** Converts one value for JSON.stringify. It copies only the parts that have to change. */
class Conversion {
  /** Whether the converted value contains a Literal. */
  hasLiterals = false;

  /**
   * @param {any} value
   * @param {string | number} key
   * @param {number} depth
   * @returns {unknown}
   */
  convert(value, key, depth) {
    if (typeof value === 'string') return value;
    if (typeof value === 'number') return Math.abs(value) <= Number.MAX_SAFE_INTEGER ? value : this.#largeNumber(value);
    if (typeof value === 'object') return value === null ? null : this.#object(value, key, depth);
    if (typeof value === 'bigint' && !('toJSON' in BigInt.prototype)) return this.#literal(String(value));
    // A function in a property is a method, which is left out.
    if (typeof value === 'symbol' || (typeof value === 'function' && (depth === 0 || typeof key === 'number'))) {
      throw new Unsendable(`a ${typeof value} cannot be sent`);
    }
    return value;
  }

  /** @param {number} value */
  #largeNumber(value) {
    if (!Number.isFinite(value)) throw new Unsendable(`${value} is not a finite number`);
    if (Math.abs(value) >= EXPONENT_FROM || fitsNumber(String(value))) return value;
    // JSON.stringify would pad the digits with zeros, and the receiver would read another integer.
    return this.#literal(value.toExponential());
  }

  /** @param {string} text */
  #literal(text) {
    this.hasLiterals = true;
    return new Literal(text);
  }

  /**
   * @param {any} value
   * @param {string | number} key
   * @param {number} depth
   * @returns {unknown}
   */
  #object(value, key, depth) {
    if (depth > MAX_DEPTH) throw new Unsendable('the value refers to itself, or is nested too deeply');
    if (value instanceof Uint8Array) return `\0${toBase64(value)}`;
    if (typeof value.toJSON === 'function') {
      if (value instanceof Date && Number.isNaN(value.getTime())) throw new Unsendable('an invalid Date cannot be sent');
      const plain = value.toJSON(String(key));
      if (plain !== value) return this.convert(unwrap(plain, key), key, depth + 1);
    }
    if (Array.isArray(value)) return this.#items(value, depth + 1);
    if (Object.getPrototypeOf(value) !== Object.prototype) {
      const kind = Object.prototype.toString.call(value).slice('[object '.length, -1);
      if (kind === 'ArrayBuffer') return `\0${toBase64(new Uint8Array(value))}`;
      if (['String', 'Number', 'Boolean', 'BigInt'].includes(kind)) return this.convert(value.valueOf(), key, depth);
      if (hidesContent(value, kind)) throw new Unsendable(`a value of type ${value.constructor?.name || kind} cannot be sent`);
    }
    return this.#properties(value, depth + 1);
  }

  /**
   * @param {unknown[]} array
   * @param {number} depth
   */
  #items(array, depth) {
    let result = array;
    let i = 0;
    try {
      for (; i < array.length; i++) {
        const item = array[i];
        const converted = this.convert(item, i, depth);
        if (converted === item) continue;
        if (result === array) result = [...array];
        result[i] = converted;
      }
    } catch (error) {
      throw locate(error, i);
    }
    return result;
  }

  /**
   * @param {Kwargs} object
   * @param {number} depth
   */
  #properties(object, depth) {
    let result = object;
    let key = '';
    try {
      for (key of Object.keys(object)) {
        const value = object[key];
        const converted = this.convert(value, key, depth);
        if (converted === value) continue;
        if (result === object) result = { ...object };
        result[key] = converted;
      }
    } catch (error) {
      throw locate(error, key);
    }
    return result;
  }
}

/**
 * Returns the JSON text of a value. It throws a PayloadError that names the place in the value.
 * @param {unknown} value
 * @param {string} name the value's own name in that place, such as args
 * @returns {string}
 */
function encodeValue(value, name) {
  const conversion = new Conversion();
  try {
    const plain = conversion.convert(value, '', 0);
    return (conversion.hasLiterals ? stringify(plain) : JSON.stringify(plain)) ?? 'null';
  } catch (error) {
    const { keys, message, cause } = locate(error);
    throw new PayloadError(INVALID_PAYLOAD, `${describePlace(name, keys.reverse())}: ${message}`, cause);
  }
}

/**
 * Adds a key to the place of a failure. An error of the program's toJSON or getter becomes the cause, whose text callers do not get.
 * @param {unknown} error
 * @param {string | number} [key]
 */
function locate(error, key) {
  const failure = error instanceof Unsendable ? error : new Unsendable('the conversion to JSON failed', { cause: error });
  if (key !== undefined) failure.keys.push(key);
  return failure;
}

/**
 * Returns a place such as args[0].limits["per day"].
 * @param {string} name
 * @param {(string | number)[]} keys
 */
function describePlace(name, keys) {
  const steps = keys.slice(0, MAX_SHOWN_KEYS).map((key) => (IDENTIFIER.test(String(key)) ? `.${key}` : `[${JSON.stringify(key)}]`));
  return name + steps.join('') + (keys.length > MAX_SHOWN_KEYS ? '...' : '');
}

/**
 * Does the work of JSON.stringify for a converted value that contains a Literal.
 * @param {unknown} value
 * @returns {string | undefined}
 */
function stringify(value) {
  if (value instanceof Literal) return value.text;
  if (Array.isArray(value)) return `[${Array.from(value, (item) => stringify(item) ?? 'null').join(',')}]`;
  if (typeof value !== 'object' || value === null) return JSON.stringify(value);
  const properties = [];
  for (const [key, item] of Object.entries(value)) {
    const text = stringify(item);
    if (text !== undefined) properties.push(`${JSON.stringify(key)}:${text}`);
  }
  return `{${properties.join(',')}}`;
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
    // Skip the toJSON method of binary data and dates, which Conversion converts itself.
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
  if (Symbol.iterator in value) return isEmpty || kind !== 'Object';
  return isEmpty && (kind !== 'Object' || hasGetters(Object.getPrototypeOf(value)));
}

/**
 * Reports whether a class or one of its base classes has a getter, such as one for a private field.
 * @param {object | null} prototype
 * @returns {boolean}
 */
function hasGetters(prototype) {
  if (prototype === null) return false;
  const members = Object.entries(Object.getOwnPropertyDescriptors(prototype));
  return members.some(([name, member]) => member.get && name !== '__proto__') || hasGetters(Object.getPrototypeOf(prototype));
}

module.exports = { encodeValue };
