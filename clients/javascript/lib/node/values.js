// Conversions of values in Node.js. package.json replaces this file with ../browser/values.js in a page.
'use strict';
const { randomBytes } = require('node:crypto');
const { inspect } = require('node:util');

const HASH_SIZE = 16;
// Random bytes for transaction hashes, fetched for many hashes at once.
let pool = Buffer.alloc(0);
let used = 0;

module.exports = {
  /** @type {(value: unknown) => string} */
  describe: (value) => inspect(value, { depth: 1, breakLength: Infinity }),
  /** @type {(text: string) => number} */
  byteLength: (text) => Buffer.byteLength(text),
  /** @type {(bytes: Uint8Array) => string} */
  toBase64: (bytes) => bytes.toBase64(),
  /** Skips white space, and throws for any other text that is not base64. @type {(text: string) => Uint8Array} */
  fromBase64(text) {
    const bytes = Buffer.allocUnsafe(Buffer.byteLength(text, 'base64'));
    const { written } = bytes.setFromBase64(text);
    return written === bytes.length ? bytes : bytes.subarray(0, written);
  },
  /** @type {(bytes: Uint8Array) => Uint8Array} */
  copyBytes(bytes) {
    const copy = Buffer.allocUnsafe(bytes.length);
    copy.set(bytes);
    return copy;
  },
  /** @type {(parts: Uint8Array[]) => Uint8Array} */
  concatBytes: (parts) => Buffer.concat(parts),
  /** Returns 32 random hexadecimal digits. */
  randomHash() {
    if (used === pool.length) {
      pool = randomBytes(256 * HASH_SIZE);
      used = 0;
    }
    used += HASH_SIZE;
    return pool.toString('hex', used - HASH_SIZE, used);
  },
};
