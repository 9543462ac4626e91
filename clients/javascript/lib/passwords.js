// Keeps the passwords of addresses out of logs and errors.
'use strict';

/**
 * Returns a text without the passwords of the valid WebSocket URLs in it.
 * @param {string} text
 */
function redact(text) {
  return text.replace(/(wss?:\/\/[^:/?#]*):[^/?#]*@/g, '$1:xxxxx@');
}

/**
 * Hides everything in an invalid address that may be a password, since an unescaped password can contain any character.
 * @param {string} address
 */
function redactInvalid(address) {
  return address.replace(/^((?:\w+:\/\/)?[^:]*):.*@/s, '$1:xxxxx@');
}

module.exports = { redact, redactInvalid };
