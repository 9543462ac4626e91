// Reads the integers in a JSON text that JSON.parse rounds.
'use strict';

// An integer with more digits arrives as a string, as in Python. Converting megabytes of digits would block the event loop.
const MAX_DIGITS = 4300;
// Matches each integer that is long enough to be rounded, and some text inside strings.
const LONG_INTEGER = /[[,:\s]-?\d{16}\d*[,\]}\s]/;
// Matches an escape, a quote or a long number. A pattern for whole strings would overflow the stack on a large one.
const TOKEN = /\\.|"|[\d.eE+-]{16}[\d.eE+-]*/g;

/**
 * Reports whether a number holds an integer exactly, and also prints it with the same digits.
 * @param {string} digits
 */
function fitsNumber(digits) {
  const number = Number(digits);
  return String(number) === digits && BigInt(number) === BigInt(digits);
}

/**
 * Replaces each integer in a parsed message that does not fit a number with a BigInt.
 * @param {any[]} message
 * @param {string} text the JSON text of the message
 */
function restoreIntegers(message, text) {
  if (LONG_INTEGER.test(text)) copyIntegers(JSON.parse(quoteIntegers(text)), message);
}

/**
 * Returns a JSON text in which the integers that do not fit a number are strings.
 * @param {string} text
 */
function quoteIntegers(text) {
  let inString = false;
  return text.replace(TOKEN, (token) => {
    if (token === '"') inString = !inString;
    return !inString && /^-?\d+$/.test(token) && !fitsNumber(token) ? `"${token}"` : token;
  });
}

/**
 * @param {any} quoted an array or object from the text of quoteIntegers
 * @param {any} rounded the same one from the original text
 */
function copyIntegers(quoted, rounded) {
  for (const key of Array.isArray(quoted) ? quoted.keys() : Object.keys(quoted)) {
    const value = quoted[key];
    if (typeof value === 'object' && value !== null) {
      copyIntegers(value, rounded[key]);
    } else if (typeof value === 'string' && typeof rounded[key] === 'number') {
      rounded[key] = value.replace('-', '').length > MAX_DIGITS ? value : BigInt(value);
    }
  }
}

module.exports = { fitsNumber, restoreIntegers };
