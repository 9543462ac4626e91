// Checks arguments and results with a Standard Schema (https://standardschema.dev), which zod, valibot and others implement.
'use strict';
const { ApplicationError, INVALID_ARGUMENT, INVALID_PAYLOAD, PayloadError, text } = require('./errors');

/** @import { Schema } from '..' */

// An error names at most this many fields, in at most this many characters.
const MAX_FIELDS = 5;
const MAX_TEXT = 300;

/** The arguments of a call do not fit the schema of its procedure. */
class ArgumentError extends ApplicationError {}

/**
 * @param {string} name
 * @param {Schema | undefined} schema
 */
function checkSchema(name, schema) {
  if (schema === undefined || typeof schema?.['~standard']?.validate === 'function') return;
  throw new TypeError(`${name}: ${text(schema)} is not a Standard Schema, such as z.tuple([z.string()])`);
}

/**
 * Returns value as converted by schema, or rejects with an ArgumentError for the caller.
 * @param {string} name
 * @param {Schema | undefined} schema
 * @param {unknown} value
 * @returns {Promise<any>}
 */
async function validate(name, schema, value) {
  if (!schema) return value;
  const result = await schema['~standard'].validate(value);
  if (!result.issues) return result.value;
  throw new ArgumentError(INVALID_ARGUMENT, [describeIssues(name, result.issues)]);
}

/**
 * Returns a handler's result as converted by schema, or rejects with PayloadError. The messages of some libraries quote the value, so the
 * caller gets only its place.
 * @param {Schema} schema
 * @param {unknown} value
 */
async function validateResult(schema, value) {
  const result = await schema['~standard'].validate(value);
  if (!result.issues) return result.value;
  const places = Array.from(result.issues, ({ path }) => ({ path, message: 'does not fit the schema' }));
  throw new PayloadError(INVALID_PAYLOAD, describeIssues('returns', places), describeIssues('returns', result.issues));
}

/**
 * @param {string} name
 * @param {readonly {message: string, path?: readonly (PropertyKey | {key: PropertyKey})[]}[]} issues
 */
function describeIssues(name, issues) {
  const found = issues.slice(0, MAX_FIELDS).map(({ path = [], message }) => {
    const keys = Array.from(path, (segment) => String(typeof segment === 'object' ? segment.key : segment));
    return `${[name, ...keys].join('.')}: ${message}`;
  });
  return found.join('; ').slice(0, MAX_TEXT);
}

module.exports = { ArgumentError, checkSchema, validate, validateResult };
