// Decodes the keys of MessagePack's maps. The library's own decoder would refuse a whole message for one of RESERVED_KEYS.
'use strict';

const RESERVED_KEYS = ['__proto__', 'constructor', 'prototype'];
// Precedes a reserved key until its map is complete. It is the second half of a surrogate pair, so no key in UTF-8 begins with it.
const ESCAPE = '\udc00';
const MAX_CACHED_LENGTH = 32;
const CACHE_SIZE = 1024;

const utf8 = new TextDecoder('utf-8', { ignoreBOM: true });
/** Recent keys by a hash of their bytes. Records repeat their keys, and TextDecoder is slow for short texts. @type {string[]} */
const cache = new Array(CACHE_SIZE).fill('');

/**
 * Reports whether bytes spell an ASCII key.
 * @param {string} key
 * @param {Uint8Array} bytes
 * @param {number} offset
 * @param {number} length
 */
function spells(key, bytes, offset, length) {
  if (key.length !== length) return false;
  for (let i = 0; i < length; i++) {
    if (key.charCodeAt(i) !== bytes[offset + i]) return false;
  }
  return true;
}

/** @param {string} key */
const escapeKey = (key) => (RESERVED_KEYS.includes(key) ? ESCAPE + key : key);
/** @param {string} key */
const unescapeKey = (key) => (key[0] === ESCAPE ? key.slice(1) : key);

const keyDecoder = {
  canBeCached: () => true, // the library calls decode only if this is true
  /**
   * @param {Uint8Array} bytes
   * @param {number} offset
   * @param {number} length
   */
  decode(bytes, offset, length) {
    let hash = 0;
    for (let i = 0; i < Math.min(length, MAX_CACHED_LENGTH); i++) hash = (31 * hash + bytes[offset + i]) % CACHE_SIZE;
    if (spells(cache[hash], bytes, offset, length)) return cache[hash];
    const key = escapeKey(utf8.decode(bytes.subarray(offset, offset + length)));
    const isAscii = key.length === length;
    if (isAscii && length <= MAX_CACHED_LENGTH) cache[hash] = key;
    return key;
  },
};

module.exports = { escapeKey, keyDecoder, unescapeKey };
