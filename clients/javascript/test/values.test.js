'use strict';
const assert = require('node:assert/strict');
const { Readable } = require('node:stream');
const { test } = require('node:test');
const { z } = require('zod');
const browser = require('../lib/browser/values');
const { fields } = require('../lib/json');
const { CALL, ERROR, INVOCATION, PUBLISH, YIELD, setUp } = require('./router');

test('arguments are encoded on entry', async (t) => {
  const { service, join } = await setUp(t);
  const peer = await join();
  const batch = [1, 2];
  const items = service.stream('com.p', [batch]);
  Promise.allSettled([service.call('com.p', [batch]), service.publish('com.t', [batch])]);
  batch.length = 0;
  assert.deepEqual((await peer.expect(CALL))[4], [[1, 2]]);
  assert.deepEqual((await peer.expect(PUBLISH))[4], [[1, 2]]);
  items.next().catch(() => {});
  assert.deepEqual((await peer.expect(CALL))[4], [[1, 2]]);
});

test('a value whose content would be lost is refused', () => {
  const lossy = [
    new Map([[1, 2]]), new Set([1]), new Blob(['a']), new Blob(['a']).stream(), new Float32Array(1), new Error('text'), /a/,
    Promise.resolve(), new URLSearchParams('a=1'), [1].values(), Readable.from([]), NaN, Infinity, 1n, [() => {}], [Symbol('a')],
    Object.assign(new Error('text'), { code: 'ENOENT' }), new Date(NaN),
  ];
  for (const [i, value] of lossy.entries()) {
    assert.throws(() => fields({ nested: value }), { error: 'wamp.error.invalid_payload' }, `value ${i}`);
  }
  assert.throws(() => fields({ totals: new Map() }), /type Map cannot be sent \(in the property totals\)/);
});

test('other values are sent as JSON.stringify writes them, and are not changed', () => {
  class Point {
    x = 1;
    y = undefined;
    scale = () => {};
  }
  const values = [new Point(), new Date(0), new URL('ws://a/'), Object.create(null), new String('a'), [undefined], { toJSON: () => [1] }];
  assert.equal(fields(values), `,${JSON.stringify(values)}`);
  const binary = Object.freeze({ a: Object.freeze([Buffer.of(0, 1).subarray(1)]), b: Uint8Array.of(1).buffer });
  assert.equal(fields(binary), `,${JSON.stringify({ a: ['\0AQ=='], b: '\0AQ==' })}`);
});

test('a browser converts binary data as Node.js does', () => {
  const bytes = Uint8Array.from({ length: 20_000 }, (_, i) => i);
  assert.equal(browser.toBase64(bytes), Buffer.from(bytes).toString('base64'));
  assert.deepEqual(browser.fromBase64(browser.toBase64(bytes)), bytes);
});

test('schemas convert arguments, and a mismatch names its field', async (t) => {
  const { service, join } = await setUp(t);
  const args = z.tuple([z.object({ at: z.coerce.date(), lines: z.array(z.number()) })]);
  const issues = [{ message: 'too high', path: [{ key: 'limit' }] }]; // valibot's form of a path
  const kwargs = { '~standard': { validate: async (value) => (value.limit > 9 ? { issues } : { value }) } };
  service.procedure('com.p', ([order]) => order.at.getUTCFullYear(), { args, kwargs });
  assert.throws(() => service.procedure('com.q', () => {}, { args: [z.string()] }), /not a Standard Schema/);
  const peer = await join();
  await peer.acceptRegistration();
  const order = { at: '2024-02-29T12:00:00Z', lines: [1] };
  peer.send(INVOCATION, 1, 1, {}, [order]);
  assert.deepEqual((await peer.expect(YIELD))[3], [2024]);
  for (const [field, ...payload] of [
    [/^args.0.lines.1: /, [{ ...order, lines: [1, 'two'] }]],
    [/^kwargs.limit: /, [order], { limit: 10 }],
  ]) {
    peer.send(INVOCATION, 2, 1, {}, ...payload);
    const error = await peer.expect(ERROR);
    assert.equal(error[4], 'wamp.error.invalid_argument');
    assert.match(error[5][0], field);
  }
});
