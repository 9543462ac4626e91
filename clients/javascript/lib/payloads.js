// Puts messages together, in either serialization.
//
// Arguments are encoded as soon as the program passes them, and each message that carries them is built around the encoded values. So a
// call sends the data that it was given, whatever the program does with it afterwards.
'use strict';
const { INVALID_PAYLOAD, PAYLOAD_SIZE_EXCEEDED, PayloadError } = require('./errors');
const { ERROR, INVOCATION } = require('./messages');

/** @import { Encoded, Serializer } from './serializer' */
/** @typedef {readonly Encoded[]} Payload The last fields of a message, encoded. */

const ENCRYPTED = 'an encrypted payload (enc_algo) cannot be read';
/** @type {Payload} */
const NO_PAYLOAD = [];
// Items collects this many values before it joins them. A separate value takes about a hundred bytes of memory.
const RUN_LENGTH = 1024;

/**
 * Encodes args and kwargs. It throws PayloadError, also for fields that would make a router end the session, such as a forwarded encrypted
 * payload.
 * @param {Serializer} serializer
 * @param {unknown} args
 * @param {unknown} [kwargs]
 * @returns {Payload}
 */
function payload(serializer, args, kwargs) {
  const list = serializer.encode(args ?? [], 'args');
  if (serializer.kindOf(list) !== 'array') throw new PayloadError(INVALID_PAYLOAD, 'the arguments are not an array');
  if (kwargs !== undefined && kwargs !== null) {
    const keywords = serializer.encode(kwargs, 'kwargs');
    if (serializer.kindOf(keywords) !== 'object') throw new PayloadError(INVALID_PAYLOAD, 'the keyword arguments are not an object');
    if (!serializer.isEmpty(keywords)) return [list, keywords];
  }
  return serializer.isEmpty(list) ? NO_PAYLOAD : [list];
}

/**
 * Returns the payload whose only argument is an encoded value.
 * @param {Serializer} serializer
 * @param {Encoded} value
 * @returns {Payload}
 */
function onlyArgument(serializer, value) {
  return [serializer.array([value], 1)];
}

/** Builds an array item by item. Each is encoded at once, because the program may change it afterwards. */
class Items {
  /** About how many bytes the array has. */
  size = 0;

  #serializer;
  #count = 0;
  /** @type {Encoded[]} */
  #runs = [];
  /** @type {Encoded[]} */
  #latest = [];

  /** @param {Serializer} serializer */
  constructor(serializer) {
    this.#serializer = serializer;
  }

  /** @param {unknown} item */
  add(item) {
    const encoded = this.#serializer.encode(item, 'result');
    this.size += this.#serializer.size(encoded) + this.#serializer.separatorSize;
    this.#count++;
    this.#latest.push(encoded);
    if (this.#latest.length === RUN_LENGTH) this.#runs.push(this.#serializer.join(this.#latest.splice(0)));
  }

  /** @returns {Encoded} */
  toArray() {
    return this.#serializer.array([...this.#runs, ...this.#latest], this.#count);
  }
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
 * @param {{serializer: Serializer, maxMessageSize: number}} session
 * @param {number} type
 * @param {number} request
 * @param {unknown[]} fields the package's own values that follow the request id
 * @param {Payload} values
 * @returns {Encoded}
 */
function encodeMessage({ serializer, maxMessageSize }, type, request, fields, values) {
  const message = serializer.message(type === ERROR ? [ERROR, INVOCATION, request, ...fields] : [type, request, ...fields], values);
  if (serializer.fits(message, maxMessageSize)) return message;
  throw new PayloadError(PAYLOAD_SIZE_EXCEEDED, `the message has ${serializer.size(message)} bytes, and the limit is ${maxMessageSize}`);
}

module.exports = { ENCRYPTED, Items, NO_PAYLOAD, encodeMessage, isEncrypted, onlyArgument, payload };
