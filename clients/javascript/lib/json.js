// WAMP's JSON, in which binary data is a string: the character \0 and base64.
'use strict';

const BINARY = /^\0[A-Za-z0-9+/]*={0,2}$/;

/**
 * Throws for a value that JSON does not have, such as a BigInt or an object that refers to itself.
 * @param {any[]} message
 */
function encode(message) {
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
