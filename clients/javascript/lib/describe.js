// Describes the procedures of a Service as the routers' HTTP API serves them, in OpenAPI 3.1.
'use strict';
const { text } = require('./errors');

/** @import { DescribeOptions, Logger, Schema } from '..' */
/** @import { ProcedureDeclaration } from './procedures' */
/** @typedef {Record<string, any>} JsonSchema */

const ERROR = {
  type: 'object',
  required: ['error'],
  properties: { error: { type: 'string' }, args: { type: 'array' }, kwargs: { type: 'object' } },
};

/**
 * Returns zod's options for converting a schema to JSON Schema. By default zod refuses to describe a Date, which is a string in JSON.
 * @param {any[]} parts collects the definition of each part of the schema
 */
function zodOptions(parts) {
  return {
    unrepresentable: 'any',
    override(/** @type {any} */ { zodSchema, jsonSchema }) {
      parts.push(zodSchema._zod.def);
      if (zodSchema._zod.def.type === 'date') Object.assign(jsonSchema, { type: 'string', format: 'date-time' });
    },
  };
}

/**
 * Reports whether a zod schema, given as the definitions of its subschemas, requires a Date object, which JSON cannot carry.
 * @param {any[]} parts
 */
function demandsDate(parts) {
  // The schema uses z.preprocess, which may convert the caller's value to a Date.
  if (parts.some((part) => part.type === 'pipe' && part.in._zod.def.type === 'transform')) return false;
  const alternatives = parts.flatMap((part) => (part.type === 'union' ? part.options : [])).map((option) => option._zod.def);
  return parts.some((part) => part.type === 'date' && !part.coerce && !alternatives.includes(part));
}

/**
 * Reports whether a zod schema lets a result be undefined, which is sent as null.
 * @param {any} schema
 */
function isOptional(schema) {
  return schema?._zod?.optout === 'optional';
}

/**
 * Reports whether a handler is a generator function.
 * @param {any} handler
 */
function streams(handler) {
  return ['GeneratorFunction', 'AsyncGeneratorFunction'].includes(handler[Symbol.toStringTag]);
}

/**
 * Returns the OpenAPI document of the procedures, except patterns and streams.
 * @param {string} realm
 * @param {Iterable<ProcedureDeclaration>} procedures
 * @param {DescribeOptions} options
 * @param {Logger} logger
 */
function describe(realm, procedures, { title = realm, version = '1' }, logger) {
  /** @type {Record<string, JsonSchema>} */
  const schemas = {};
  /** @type {Record<string, any>} */
  const paths = {};
  for (const { uri, match, handler, options } of procedures) {
    if (match !== 'exact' || streams(handler)) continue;
    /** @type {any[]} */
    const parts = [];
    const args = convert(options.args, 'input', `${uri}.args`, schemas, parts) ?? { type: 'array' };
    const kwargs = convert(options.kwargs, 'input', `${uri}.kwargs`, schemas, parts);
    if (demandsDate(parts)) logger.warn(`${uri} refuses each argument for z.date(), which arrives as a string: use z.coerce.date()`);
    const returned = convert(options.returns, 'output', `${uri}.returns`, schemas) ?? {};
    const result = isOptional(options.returns) ? { anyOf: [returned, { type: 'null' }] } : returned;
    paths[`/${encodeURIComponent(realm)}/call/${encodeURIComponent(uri)}`] = { post: operation(uri, args, kwargs, result) };
  }
  return { openapi: '3.1.0', info: { title, version }, paths, components: { schemas } };
}

/**
 * @param {string} uri
 * @param {JsonSchema} args
 * @param {JsonSchema | undefined} kwargs
 * @param {JsonSchema} result
 */
function operation(uri, args, kwargs, result) {
  const json = (/** @type {JsonSchema} */ schema) => ({ 'application/json': { schema } });
  const list = tuplesByLength(args);
  const needsArgs = args.minItems > 0;
  const needsKwargs = kwargs?.required?.length > 0;
  const required = [...(needsArgs ? ['args'] : []), ...(needsKwargs ? ['kwargs'] : [])];
  const object = { type: 'object', required, properties: { args: list, kwargs } };
  const body = needsKwargs ? object : { anyOf: [list, object] };
  const answer = { type: 'object', required: ['args'], properties: { args: { type: 'array', prefixItems: [result], minItems: 1 } } };
  return {
    operationId: uri,
    requestBody: { required: needsArgs || needsKwargs, content: json(kwargs ? body : list) },
    responses: {
      200: { description: 'The result.', content: json(answer) },
      default: { description: 'The call has failed.', content: json(structuredClone(ERROR)) },
    },
  };
}

/**
 * Returns a tuple with optional items as one tuple for each length, because code generators treat all prefixItems as required.
 * @param {JsonSchema} tuple
 */
function tuplesByLength(tuple) {
  const { prefixItems, minItems = 0 } = tuple;
  if (!prefixItems || minItems >= prefixItems.length) return tuple;
  const anyOf = [];
  for (let length = minItems; length < prefixItems.length; length++) {
    anyOf.push({ type: 'array', ...(length > 0 && { prefixItems: prefixItems.slice(0, length) }), minItems: length, maxItems: length });
  }
  return { anyOf: [...anyOf, { ...tuple, minItems: prefixItems.length }] };
}

/**
 * Converts a Standard Schema to JSON Schema, and adds the definitions that it references to components.
 * @param {Schema | undefined} schema
 * @param {'input' | 'output'} side
 * @param {string} name
 * @param {Record<string, JsonSchema>} components
 * @param {any[]} parts collects the definitions of a zod schema's parts
 * @returns {JsonSchema | undefined}
 */
function convert(schema, side, name, components, parts = []) {
  if (!schema) return undefined;
  const { jsonSchema, vendor } = /** @type {any} */ (schema['~standard']);
  let converted;
  try {
    if (!jsonSchema) throw new Error('its library does not implement Standard JSON Schema');
    converted = jsonSchema[side]({ target: 'draft-2020-12', libraryOptions: vendor === 'zod' ? zodOptions(parts) : undefined });
  } catch (error) {
    throw new TypeError(`cannot describe ${name}: ${text(error)}`, { cause: error });
  }
  const component = (/** @type {string} */ key) => (key ? `${name}.${key}` : name).replace(/[^\w.-]/g, '_');
  let recursive = false;
  const { $defs = {}, ...root } = JSON.parse(JSON.stringify({ ...converted, $schema: undefined }), (key, value) => {
    if (key !== '$ref' || typeof value !== 'string' || !value.startsWith('#')) return value;
    const [, definition = '', rest] = /** @type {string[]} */ (/^#(?:\/\$defs\/([^/]+))?(.*)$/.exec(value));
    recursive ||= definition === '';
    return `#/components/schemas/${component(definition.replaceAll('~1', '/').replaceAll('~0', '~'))}${rest}`;
  });
  for (const [key, definition] of Object.entries($defs)) components[component(key)] = definition;
  if (recursive) components[component('')] = root;
  return root;
}

module.exports = { describe, streams };
