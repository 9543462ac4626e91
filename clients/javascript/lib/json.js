// WAMP's JSON, in which binary data is a string: the character \0 and base64.
'use strict';
const { INVALID_PAYLOAD, PAYLOAD_SIZE_EXCEEDED, PayloadError, text: describe } = require('./errors');

const BINARY = /^\0[A-Za-z0-9+/]*={0,2}$/;

/**
 * Throws PayloadError for a value that JSON does not have, such as a BigInt or an object that refers to itself, and for
 * a message that is too large. A router ends the session for a message above its limit.
 * @param {any[]} message
 * @param {number} maxSize in bytes
 */
function encode(message, maxSize) {
  let encoded;
  try {
    encoded = stringify(message);
  } catch (error) {
    throw new PayloadError(INVALID_PAYLOAD, `not valid JSON: ${describe(error)}`);
  }
  const size = Buffer.byteLength(encoded);
  if (size > maxSize) throw new PayloadError(PAYLOAD_SIZE_EXCEEDED, `the message has ${size} bytes, and the limit is ${maxSize}`);
  return encoded;
}

/** @param {any[]} message */
function stringify(message) {
  return JSON.stringify(message, function (key, value) {
    const original = this[key]; // value is the result of Buffer's toJSON
    return original instanceof Uint8Array ? `\0${Buffer.from(original).toString('base64')}` : value;
  });
}

/**
 * @param {string} text
 * @returns {any[]}
 */
function decode(text) {
  if (!text.includes('"\\u0000')) return JSON.parse(text);
  return JSON.parse(text, (_, value) => {
    const binary = typeof value === 'string' && value.length % 4 === 1 && BINARY.test(value);
    return binary ? Buffer.from(value.slice(1), 'base64') : value;
  });
}

module.exports = { decode, encode };
