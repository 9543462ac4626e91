// Conversions of values in a browser, and in React Native, whose Uint8Array may have no methods for base64.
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
    if (bytes.toBase64) return bytes.toBase64();
    let binary = '';
    for (let i = 0; i < bytes.length; i += CHUNK) binary += Reflect.apply(String.fromCharCode, null, bytes.subarray(i, i + CHUNK));
    return btoa(binary);
  },
  fromBase64(text) {
    if (Uint8Array.fromBase64) return Uint8Array.fromBase64(text);
    const binary = atob(text);
    const bytes = new Uint8Array(binary.length);
    for (let i = 0; i < bytes.length; i++) bytes[i] = binary.charCodeAt(i);
    return bytes;
  },
  copyBytes: (bytes) => new Uint8Array(bytes),
  concatBytes(parts) {
    const bytes = new Uint8Array(parts.reduce((sum, part) => sum + part.length, 0));
    let offset = 0;
    for (const part of parts) {
      bytes.set(part, offset);
      offset += part.length;
    }
    return bytes;
  },
  randomHash() {
    // Math.random is too weak: callees use the hash to distinguish transactions, such as payments.
    if (!globalThis.crypto?.getRandomValues) throw new Error('crypto.getRandomValues is missing, and calls need it: load a polyfill');
    return Array.from(crypto.getRandomValues(new Uint8Array(16)), (byte) => byte.toString(16).padStart(2, '0')).join('');
  },
};
