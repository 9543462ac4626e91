// Conversions of values in a browser.
'use strict';

// The most arguments that String.fromCharCode gets at once.
const CHUNK = 8192;

/** @type {typeof import('../node/values')} */
module.exports = {
  describe(value) {
    try {
      return JSON.stringify(value) ?? String(value);
    } catch {
      return Object.prototype.toString.call(value);
    }
  },
  byteLength: (text) => new TextEncoder().encode(text).length,
  toBase64(bytes) {
    let binary = '';
    for (let i = 0; i < bytes.length; i += CHUNK) binary += String.fromCharCode(...bytes.subarray(i, i + CHUNK));
    return btoa(binary);
  },
  fromBase64: (text) => Uint8Array.from(atob(text), (character) => character.charCodeAt(0)),
  randomHash() {
    // Math.random is too weak: callees use the hash to distinguish transactions, such as payments.
    if (!globalThis.crypto?.getRandomValues) throw new Error('crypto.getRandomValues is missing, and calls need it: load a polyfill');
    return Array.from(crypto.getRandomValues(new Uint8Array(16)), (byte) => byte.toString(16).padStart(2, '0')).join('');
  },
};
