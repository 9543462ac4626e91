// Exchanges values with its peers, and describes those that arrive. See ../values_test.go.
'use strict';
const { once } = require('node:events');
const { readFileSync } = require('node:fs');
const { Service } = require('wamp-service');

/** @typedef {{kind: string, text?: string, keys?: string[] | null, items?: Tree[] | null}} Tree */

const service = new Service();
const me = service.instance;

class Instance {}

/**
 * @param {string} event
 * @param {object} [fields]
 */
function emit(event, fields) {
  console.log(JSON.stringify({ event, ...fields }));
}

/**
 * @param {Tree} tree
 * @returns {unknown}
 */
function build({ kind, text = '', keys, items }) {
  const values = (items ?? []).map(build);
  const fields = Object.fromEntries((keys ?? []).map((key, i) => [key, values[i]]));
  switch (kind) {
    case 'null': return null;
    case 'bool': return text === 'true';
    case 'int': return Number.isSafeInteger(Number(text)) ? Number(text) : BigInt(text);
    case 'float': return Number(text);
    case 'text': return text;
    case 'bytes': return Uint8Array.from(Buffer.from(text, 'hex'));
    case 'list': return values;
    case 'map': return fields;
    case 'record': return Object.assign(new Instance(), fields);
    default: return new Set([1]);
  }
}

/**
 * Describes a number as an integer only if it holds the digits that it prints.
 * @param {number} value
 * @returns {Tree}
 */
function describeNumber(value) {
  if (Object.is(value, -0)) return { kind: 'float', text: '-0' };
  const isInteger = Number.isInteger(value) && String(BigInt(value)) === String(value);
  return { kind: isInteger ? 'int' : 'float', text: String(value) };
}

/**
 * @param {any} value
 * @returns {Tree}
 */
function describe(value) {
  if (value === null) return { kind: 'null' };
  if (value instanceof Uint8Array) return { kind: 'bytes', text: Buffer.from(value).toString('hex') };
  if (Array.isArray(value)) return { kind: 'list', items: value.map(describe) };
  switch (typeof value) {
    case 'boolean': return { kind: 'bool', text: String(value) };
    case 'bigint': return { kind: 'int', text: String(value) };
    case 'number': return describeNumber(value);
    case 'string': return { kind: 'text', text: value };
    case 'object': return { kind: 'map', keys: Object.keys(value), items: Object.values(value).map(describe) };
    default: return { kind: typeof value };
  }
}

/** @type {unknown[]} */
const values = JSON.parse(readFileSync(process.env.VALUES ?? '', 'utf8')).map(build);

/** @param {any[]} args an id and a value */
function take([id, value]) {
  emit('arrived', { id, result: describe(value) });
}

/**
 * @param {string} id
 * @param {(id: string) => Promise<unknown>} transfer
 */
async function attempt(id, transfer) {
  try {
    await transfer(id);
  } catch (error) {
    emit('failed', { id, error: String(error) });
  }
}

/**
 * @param {string} peer
 * @param {number} i
 */
async function exchange(peer, i) {
  const prefix = `com.values.${peer}`;
  await attempt(`${me}/${peer}/argument/${i}`, (id) => service.call(`${prefix}.take`, [id, values[i]]));
  await attempt(`${me}/${peer}/event/${i}`, (id) => service.publish(`${prefix}.event`, [id, values[i]], { excludeMe: false }));
  await attempt(`${peer}/${me}/result/${i}`, async (id) => take([id, await service.call(`${prefix}.give`, [i])]));
  await attempt(`${peer}/${me}/item/${i}`, async (id) => {
    for await (const item of service.stream(`${prefix}.stream`, [i])) take([id, item]);
  });
}

service.subscribe(`com.values.${me}.event`, take);
service.procedure(`com.values.${me}.take`, take);
service.procedure(`com.values.${me}.give`, ([i]) => values[i]);
service.procedure(`com.values.${me}.stream`, function* ([i]) {
  yield values[i];
});

async function main() {
  await service.ready();
  emit('ready');
  await once(process.stdin, 'data');
  for (const peer of (process.env.PEERS ?? '').split(',')) {
    for (const i of values.keys()) await exchange(peer, i);
  }
  emit('done');
}

service.run();
main();
