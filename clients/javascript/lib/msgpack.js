// WAMP's MessagePack. A program gets the same types as with JSON.
'use strict';
const { Decoder, EXT_TIMESTAMP, Encoder, decodeTimestampToTimeSpec } = require('@msgpack/msgpack');
const { Conversion, Unsendable } = require('./encoding');
const { fitsNumber } = require('./integers');
const { json } = require('./json');
const { escapeKey, keyDecoder, unescapeKey } = require('./msgpackkeys');
const { concatBytes, copyBytes, toBase64 } = require('./node/values');

/** @import { Kwargs } from '..' */
/** @import { Serializer } from './serializer' */

// First bytes of values. The first byte of a short array or map includes its length.
const SHORT_MAP = 0x80;
const SHORT_ARRAY = 0x90;
const MAX_SHORT_LENGTH = 15;
const ARRAY_16 = 0xdc;
const ARRAY_32 = 0xdd;
const MAP_16 = 0xde;
const MAP_32 = 0xdf;

const LONE_SURROGATE = /\p{Surrogate}/u;
const BYTE_ORDER_MARK = '\ufeff';
// The library drops a byte order mark from the start of a text of more than 200 bytes. A shorter string than this cannot be such a text.
const MIN_LONG_TEXT = 64;
// The encoder never shrinks its buffer, so it is replaced after a larger value than this.
const MAX_KEPT_SIZE = 2 << 20;

class MessagePackConversion extends Conversion {
  /** @param {string} value */
  text(value) {
    if (LONE_SURROGATE.test(value)) throw new Unsendable('text with half a surrogate pair cannot be sent as MessagePack');
    return value;
  }

  /**
   * The encoder would write a number beyond 32 bits as a float, and writes a BigInt as an integer.
   * @param {number} value
   */
  safeNumber(value) {
    return (value >= 2 ** 32 || value < -(2 ** 31)) && Number.isInteger(value) ? BigInt(value) : value;
  }

  /** @param {number} value */
  largeNumber(value) {
    return Math.abs(value) < 2 ** 64 && fitsNumber(String(value)) ? this.integer(BigInt(value)) : value;
  }

  /**
   * Converts an integer beyond 64 bits as routers do: to a float if that is exact, or else to a string.
   * @param {bigint} value
   */
  integer(value) {
    if (value === BigInt.asIntN(64, value) || value === BigInt.asUintN(64, value)) return value;
    const float = Number(value);
    return Number.isFinite(float) && BigInt(float) === value ? float : String(value);
  }

  /** @param {{rawJSON: string}} value */
  rawJson(value) {
    const [parsed] = json.decode(`[${value.rawJSON}]`);
    return typeof parsed === 'bigint' ? this.integer(parsed) : this.convert(parsed, '', 0);
  }
}

/** Converts the extensions of other libraries as routers do for a JSON client. */
const extensionCodec = {
  tryToEncode: () => null,
  /**
   * @param {Uint8Array} data
   * @param {number} type
   */
  decode(data, type) {
    if (type === EXT_TIMESTAMP) return [4, 8, 12].includes(data.length) ? formatTimestamp(data) : null;
    const isUndefined = type === 0 && data.length === 1 && data[0] === 0;
    return isUndefined ? null : data;
  },
};

/**
 * Returns a timestamp in the form of RFC 3339, or its bytes if it is not a valid date.
 * @param {Uint8Array} data
 */
function formatTimestamp(data) {
  const { sec, nsec } = decodeTimestampToTimeSpec(data);
  const date = new Date(1000 * sec);
  if (nsec >= 1e9 || Number.isNaN(date.getTime())) return data;
  const fraction = `.${String(nsec).padStart(9, '0')}`.replace(/\.?0*$/, '');
  return date.toISOString().replace('.000', fraction);
}

/**
 * Converts a key of another library to a string, as routers do for a JSON client.
 * @param {unknown} key
 */
function mapKeyConverter(key) {
  if (typeof key !== 'object' || key === null) return String(key);
  if (ArrayBuffer.isView(key)) return `\0${toBase64(/** @type {Uint8Array} */ (key))}`;
  // Backslashes are dropped, because each level of keys inside keys would double them.
  return JSON.stringify(key, (_, part) => (typeof part === 'bigint' ? String(part) : part)).replaceAll('\\', '');
}

const newEncoder = () => new Encoder({ extensionCodec, useBigInt64: true, ignoreUndefined: true, maxDepth: Infinity });
const conversion = new MessagePackConversion();
let encoder = newEncoder();
// The router limits the depth. The decoder's default is lower than that limit, and it refuses Infinity.
const decoding = { extensionCodec, keyDecoder, mapKeyConverter, useBigInt64: true, maxDepth: Number.MAX_SAFE_INTEGER };
const decoder = new Decoder(decoding);
const rawTextDecoder = new Decoder({ ...decoding, rawStrings: true });

/** @param {unknown} plain */
function write(plain) {
  const bytes = copyBytes(encoder.encodeSharedRef(plain));
  if (bytes.length > MAX_KEPT_SIZE) encoder = newEncoder();
  return [bytes];
}

/** Gives the parts of a decoded message the types that a program expects. */
class Restoration {
  /** Whether the message has a text that may have lost a byte order mark. */
  hasLongText = false;

  /**
   * @param {any} value
   * @returns {unknown}
   */
  restore(value) {
    if (typeof value === 'string' && value.length >= MIN_LONG_TEXT) this.hasLongText = true;
    if (typeof value === 'bigint') return Number.isSafeInteger(Number(value)) || fitsNumber(String(value)) ? Number(value) : value;
    if (typeof value !== 'object' || value === null) return value;
    if (Array.isArray(value)) {
      for (let i = 0; i < value.length; i++) value[i] = this.restore(value[i]);
      return value;
    }
    // A view of the message would be shared by the handlers of a topic, and would not be aligned for a typed array.
    return ArrayBuffer.isView(value) ? copyBytes(/** @type {Uint8Array} */ (value)) : this.#properties(value);
  }

  /** @param {Kwargs} object */
  #properties(object) {
    let hasEscapedKey = false;
    for (const key in object) {
      if (!Object.prototype.hasOwnProperty.call(object, key)) continue;
      if (key !== unescapeKey(key)) hasEscapedKey = true;
      const value = object[key];
      const restored = this.restore(value);
      if (restored !== value) object[key] = restored;
    }
    if (!hasEscapedKey) return object;
    return Object.fromEntries(Object.entries(object).map(([key, value]) => [unescapeKey(key), value]));
  }
}

/**
 * Reports whether bytes have a byte order mark at an offset.
 * @param {Uint8Array} bytes
 * @param {number} at
 */
function hasMarkAt(bytes, at) {
  return bytes[at] === 0xef && bytes[at + 1] === 0xbb && bytes[at + 2] === 0xbf;
}

/** @param {Uint8Array} bytes */
function containsMark(bytes) {
  for (let at = bytes.indexOf(0xef); at >= 0; at = bytes.indexOf(0xef, at + 1)) {
    if (hasMarkAt(bytes, at)) return true;
  }
  return false;
}

/**
 * Decodes again each text in an array or object that begins with a byte order mark.
 * @param {any} container
 * @param {any} raw the same one from rawTextDecoder, in which texts are bytes
 */
function restoreMarks(container, raw) {
  for (const [key, value] of Object.entries(container)) {
    const rawValue = raw[escapeKey(key)];
    if (rawValue === undefined) continue; // the key is an array or map with text in it
    if (typeof value === 'string' && hasMarkAt(rawValue, 0)) {
      container[key] = BYTE_ORDER_MARK + new TextDecoder().decode(rawValue);
    } else if (typeof value === 'object' && value !== null && !ArrayBuffer.isView(value)) {
      restoreMarks(value, rawValue);
    }
  }
}

/** @param {number} length */
function arrayHead(length) {
  if (length <= MAX_SHORT_LENGTH) return Uint8Array.of(SHORT_ARRAY + length);
  return Uint8Array.of(ARRAY_32, length >>> 24, length >>> 16, length >>> 8, length);
}

/**
 * Appends the parts of values to parts, and returns it.
 * @param {Uint8Array[]} parts
 * @param {readonly Uint8Array[][]} values
 */
function append(parts, values) {
  for (const value of values) parts.push(...value);
  return parts;
}

/** @type {Serializer<Uint8Array[], Uint8Array>} */
const msgpack = {
  protocol: 'wamp.2.msgpack',
  separatorSize: 0,
  encode: (value, name) => conversion.encode(value, name, write),
  kindOf([bytes]) {
    const first = bytes[0];
    if ((first & ~MAX_SHORT_LENGTH) === SHORT_ARRAY || first === ARRAY_16 || first === ARRAY_32) return 'array';
    return (first & ~MAX_SHORT_LENGTH) === SHORT_MAP || first === MAP_16 || first === MAP_32 ? 'object' : 'other';
  },
  isEmpty: ([bytes]) => bytes.length === 1,
  join: (values) => [concatBytes(append([], values))],
  array: (items, count) => append([arrayHead(count)], items),
  message(fields, values) {
    const parts = msgpack.encode(fields, 'message');
    parts[0][0] += values.length; // every message is a short array
    return append(parts, values);
  },
  size: (value) => value.reduce((sum, part) => sum + part.length, 0),
  fits: (value, limit) => msgpack.size(value) <= limit,
  asReceived: concatBytes,
  decode(data) {
    const restoration = new Restoration();
    const message = /** @type {any[]} */ (restoration.restore(decoder.decode(data)));
    if (restoration.hasLongText && containsMark(data)) restoreMarks(message, rawTextDecoder.decode(data));
    return message;
  },
};

module.exports = { msgpack };
