// Converts a program's value to plain data by the rules of JSON.stringify, and refuses one that would arrive changed.
'use strict';
const { INVALID_PAYLOAD, PayloadError } = require('./errors');

/** @import { Kwargs } from '..' */

const MAX_DEPTH = 1000;
// The most keys that an error shows of a place. The path into a value that refers to itself is endless.
const MAX_SHOWN_KEYS = 16;
const IDENTIFIER = /^[A-Za-z_$][\w$]*$/;

/** A part of a value cannot be sent. */
class Unsendable extends Error {
  /** The keys that lead to the part, the innermost one first. @type {(string | number)[]} */
  keys = [];
}

/**
 * Converts values for a serializer. It copies only the parts that have to change. A serializer overrides the methods for those scalars that
 * it cannot write as they are.
 */
class Conversion {
  /**
   * Converts a value and writes it. It throws a PayloadError that names the place in the value.
   * @template T
   * @param {unknown} value
   * @param {string} name the value's own name in that place, such as args
   * @param {(plain: unknown) => T} write
   */
  encode(value, name, write) {
    try {
      return write(this.convert(value, '', 0));
    } catch (error) {
      const { keys, message, cause } = locate(error);
      throw new PayloadError(INVALID_PAYLOAD, `${describePlace(name, keys.reverse())}: ${message}`, cause);
    }
  }

  /**
   * @param {any} value
   * @param {string | number} key
   * @param {number} depth
   * @returns {unknown}
   */
  convert(value, key, depth) {
    if (typeof value === 'string') return this.text(value);
    if (typeof value === 'number') return Math.abs(value) <= Number.MAX_SAFE_INTEGER ? this.safeNumber(value) : this.#unsafeNumber(value);
    if (typeof value === 'object') return value === null ? null : this.#object(value, key, depth);
    if (typeof value === 'bigint') return this.#bigint(value, key, depth);
    if (typeof value === 'symbol' || (typeof value === 'function' && (depth === 0 || typeof key === 'number'))) {
      throw new Unsendable(`a ${typeof value} cannot be sent`);
    }
    // A function in a property is a method, which is left out.
    return typeof value === 'function' ? undefined : value;
  }

  /**
   * Converts a string. It also gets each key, which it may refuse but cannot change.
   * @param {string} value
   */
  text(value) {
    return value;
  }

  /**
   * @param {number} value within the range of safe integers
   * @returns {unknown}
   */
  safeNumber(value) {
    return value;
  }

  /**
   * @param {number} value finite, and beyond the range of safe integers
   * @returns {unknown}
   */
  largeNumber(value) {
    return value;
  }

  /**
   * @param {bigint} value
   * @returns {unknown}
   */
  integer(value) {
    return value;
  }

  /**
   * @param {Uint8Array} value
   * @returns {unknown}
   */
  bytes(value) {
    return value;
  }

  /**
   * @param {{rawJSON: string}} value a result of JSON.rawJSON
   * @returns {unknown}
   */
  rawJson(value) {
    return value;
  }

  /** @param {number} value */
  #unsafeNumber(value) {
    if (!Number.isFinite(value)) throw new Unsendable(`${value} is not a finite number`);
    return this.largeNumber(value);
  }

  /**
   * Uses the toJSON that a program may have given to BigInt.
   * @param {any} value
   * @param {string | number} key
   * @param {number} depth
   */
  #bigint(value, key, depth) {
    const plain = typeof value.toJSON === 'function' ? value.toJSON(String(key)) : value;
    return typeof plain === 'bigint' ? this.integer(plain) : this.convert(plain, key, depth + 1);
  }

  /**
   * @param {any} value
   * @param {string | number} key
   * @param {number} depth
   * @returns {unknown}
   */
  #object(value, key, depth) {
    if (depth > MAX_DEPTH) throw new Unsendable('the value refers to itself, or is nested too deeply');
    if (value instanceof Uint8Array) return this.bytes(value);
    if (typeof value.toJSON === 'function') {
      if (value instanceof Date && Number.isNaN(value.getTime())) throw new Unsendable('an invalid Date cannot be sent');
      const plain = value.toJSON(String(key));
      if (plain !== value) return this.convert(unwrap(plain, key), key, depth + 1);
    }
    if (Array.isArray(value)) return this.#items(value, depth + 1);
    if (Object.getPrototypeOf(value) !== Object.prototype) {
      const kind = Object.prototype.toString.call(value).slice('[object '.length, -1);
      if (kind === 'ArrayBuffer') return this.bytes(new Uint8Array(value));
      if (/** @type {any} */ (JSON).isRawJSON?.(value)) return this.rawJson(value);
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
      // The engine runs this loop without creating the array of Object.keys, and without looking each key up.
      for (key in object) {
        if (!Object.prototype.hasOwnProperty.call(object, key)) continue;
        this.text(key);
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

module.exports = { Conversion, Unsendable };
