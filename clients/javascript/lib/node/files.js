// Reads the files that settings name.
'use strict';
const { readFileSync } = require('node:fs');

/**
 * @param {string} name the setting, for the error
 * @param {string | undefined} file
 */
function read(name, file) {
  try {
    return file ? readFileSync(file) : undefined;
  } catch (/** @type {any} */ error) {
    // eslint-disable-next-line preserve-caught-error -- the cause quotes the value
    throw new TypeError(`${name}: cannot read the file: ${error.code} (the value is not shown, since it could be the secret)`);
  }
}

module.exports = { read };
