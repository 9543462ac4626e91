// The program's headers for the WebSocket handshake. Their values may be secrets, so no error quotes one.
'use strict';
const { stringEntries } = require('./checks');
const { text } = require('./errors');
const { settled, waitAny } = require('./flag');

/** @import { ServiceOptions } from '..' */
/** @import { Flag } from './flag' */

// A name is a token (RFC 9110, section 5.6.2).
const NOT_IN_NAME = /[^!#$%&'*+.^_`|~0-9A-Za-z-]/;
// eslint-disable-next-line no-control-regex
const NOT_IN_VALUE = /[\x00-\x1f\x7f-\x9f]/;
const RESERVED = /^(host|upgrade|connection|content-length|transfer-encoding|sec-websocket-.*)$/i;

/** @param {ServiceOptions['headers']} given */
function readHeaders(given = {}) {
  return typeof given === 'function' ? given : copyHeaders(given);
}

/**
 * Returns a copy of valid headers, or throws TypeError.
 * @param {unknown} given
 */
function copyHeaders(given) {
  const entries = stringEntries('headers', given, checkName);
  for (const [name, value] of entries) {
    if (NOT_IN_VALUE.test(value)) throw new TypeError(`headers: the value of "${name}" has a line break or another control character`);
  }
  return Object.fromEntries(entries);
}

/** @param {string} name */
function checkName(name) {
  if (name === '') throw new TypeError('headers: a name is empty');
  const invalid = name.search(NOT_IN_NAME);
  // Quote the name only up to the invalid character: the rest may be a value, as in "Cookie: secret".
  if (invalid >= 0) throw new TypeError(`headers: a name cannot begin with ${JSON.stringify(name.slice(0, invalid + 1))}`);
  if (RESERVED.test(name)) throw new TypeError(`headers: "${name}" is reserved for the WebSocket handshake`);
}

/**
 * Returns the headers for one connection.
 * @param {() => unknown} source
 * @param {number} timeout
 * @param {Flag} leaving ends the wait
 */
async function fetchHeaders(source, timeout, leaving) {
  const fetching = Promise.resolve().then(() => source());
  const done = settled(fetching);
  await waitAny([done, leaving], timeout);
  if (leaving.isSet) throw new Error('the service has stopped');
  if (!done.isSet) throw new Error(`cannot get the headers: no result within ${timeout / 1000} s`);
  const headers = await fetching.catch((cause) => {
    throw new Error(`cannot get the headers: ${text(cause)}`, { cause });
  });
  return copyHeaders(headers);
}

module.exports = { fetchHeaders, readHeaders };
