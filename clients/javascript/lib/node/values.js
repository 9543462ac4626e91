// Conversions of values in Node.js. package.json replaces this file with ../browser/values.js in a page.
'use strict';
const { inspect } = require('node:util');

module.exports = {
  /** @type {(value: unknown) => string} */
  describe: (value) => inspect(value, { depth: 1, breakLength: Infinity }),
  /** @type {(text: string) => number} */
  byteLength: (text) => Buffer.byteLength(text),
  /** @type {(bytes: Uint8Array) => string} */
  toBase64: (bytes) => Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength).toString('base64'),
  /** @type {(text: string) => Uint8Array} */
  fromBase64: (text) => Buffer.from(text, 'base64'),
};
