// Reads the files that settings name.
'use strict';
const { readFileSync } = require('node:fs');
const { text } = require('../errors');

/**
 * @param {string} name the setting, for the error
 * @param {string | undefined} file
 */
function read(name, file) {
  try {
    return file ? readFileSync(file) : undefined;
  } catch (error) {
    throw new TypeError(`${name}: ${text(error)}`, { cause: error });
  }
}

module.exports = { read };
