'use strict';
const assert = require('node:assert/strict');
const { once } = require('node:events');
const { Readable } = require('node:stream');
const { test } = require('node:test');
const { setImmediate } = require('node:timers/promises');
const { z } = require('zod');
const { ApplicationError, Result } = require('..');
const browser = require('../lib/browser/values');
const { payload } = require('../lib/json');
const { Warnings } = require('../lib/warnings');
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

const EMPTIED = [
  new Map([[1, 2]]), new Set([1]), new Blob(['a']).stream(), new Error('text'), /a/, new URLSearchParams('a=1'), [1].values(),
];
const DIMINISHED = [
  new Float32Array(1), Readable.from([]), NaN, Infinity, [() => {}], [Symbol('a')], new Date(NaN),
  Object.assign(new Error('text'), { code: 'ENOENT' }),
];

function encode(args, kwargs, warnings = []) {
  return payload(args, kwargs, new Warnings({ warn: (line) => warnings.push(line) }).inValues('com.p'));
}

test('a value that loses content is sent as JSON.stringify writes it, with one warning', () => {
  for (const [i, value] of [...DIMINISHED, ...EMPTIED.flatMap((nested) => [{ nested }, [nested]])].entries()) {
    const warnings = [];
    assert.equal(encode([value], { value }, warnings), `,${JSON.stringify([value])},${JSON.stringify({ value })}`, `value ${i}`);
    assert.equal(warnings.length, 1, `value ${i}`);
  }
});

test('a whole argument that would become {} is refused, like a value that JSON.stringify refuses', () => {
  for (const [i, value] of [...EMPTIED, 1n].entries()) {
    assert.throws(() => encode([value]), { error: 'wamp.error.invalid_payload' }, `argument ${i}`);
    assert.throws(() => encode([], { value }), { error: 'wamp.error.invalid_payload' }, `keyword argument ${i}`);
  }
  assert.throws(() => encode([], new Map([[1, 2]])), /type Map cannot be sent/);
});

test('each URI has one warning, and an error keeps its URI', async (t) => {
  const { service, join, log } = await setUp(t);
  service.procedure('com.p', ([fails]) => {
    if (fails) throw new ApplicationError('com.conflict', [], { cause: new Error('text') });
    return { average: NaN };
  });
  const peer = await join();
  await peer.acceptRegistration();
  peer.send(INVOCATION, 1, 1, {}, [false]);
  assert.deepEqual((await peer.expect(YIELD))[3], [{ average: null }]);
  peer.send(INVOCATION, 2, 1, {}, [true]);
  assert.deepEqual((await peer.expect(ERROR)).slice(4), ['com.conflict', [], { cause: {} }]);
  for (let i = 0; i < 2; i++) {
    service.publish('com.t', [NaN]).catch(() => {});
    assert.deepEqual((await peer.expect(PUBLISH))[4], [null]);
  }
  assert.deepEqual(log.filter((line) => line.includes('JSON')), [
    'com.p: NaN in the property "average" loses its content in JSON', 'com.t: NaN loses its content in JSON',
  ]);
});

test('a refused publication rejects, and is logged for a program that does not await it', async (t) => {
  const { service, join, log } = await setUp(t);
  await join();
  const refused = service.publish('com.t', [new Map()]);
  await setImmediate(); // an unhandled rejection would fail the test here
  await assert.rejects(refused, TypeError);
  assert.match(log.join(), /cannot publish to com.t: .*Map/);
});

test('refused arguments are logged at a bounded rate', async (t) => {
  const { service, join, log } = await setUp(t);
  service.procedure('com.p', () => {}, { args: z.tuple([z.number()]) });
  const peer = await join();
  await peer.acceptRegistration();
  let now = performance.now();
  const clock = t.mock.method(performance, 'now', () => now);
  for (const elapsed of [0, 1, 9000, 1000]) {
    now += elapsed;
    peer.send(INVOCATION, 1, 1, {}, ['one']);
    await once(peer.socket, 'message');
  }
  clock.mock.restore();
  const lines = log.filter((line) => line.startsWith('refused the arguments of com.p: "args.0: '));
  assert.equal(lines.length, 2);
  assert.match(lines[1], /and 2 more/);
});

test('other values are sent as JSON.stringify writes them, and are not changed', () => {
  class Point {
    x = 1;
    y = undefined;
    scale = () => {};
  }
  const values = [new Point(), new Date(0), new URL('ws://a/'), Object.create(null), new String('a'), [undefined], { toJSON: () => [1] }];
  const warnings = [];
  assert.equal(encode(values, undefined, warnings), `,${JSON.stringify(values)}`);
  assert.deepEqual(warnings, []);
  const binary = Object.freeze({ a: Object.freeze([Buffer.of(0, 1).subarray(1)]), b: Uint8Array.of(1).buffer });
  assert.equal(encode([binary]), `,${JSON.stringify([{ a: ['\0AQ=='], b: '\0AQ==' }])}`);
});

test('a browser converts binary data as Node.js does', () => {
  const bytes = Uint8Array.from({ length: 20_000 }, (_, i) => i);
  assert.equal(browser.toBase64(bytes), Buffer.from(bytes).toString('base64'));
  assert.deepEqual(browser.fromBase64(browser.toBase64(bytes)), bytes);
});

test('schemas convert arguments, and a mismatch names its field', async (t) => {
  const { service, join } = await setUp(t);
  const args = z.tuple([z.object({ at: z.coerce.date(), lines: z.array(z.number()) })]);
  const issues = [{ message: 'too high', path: [{ key: 'limit' }] }]; // valibot reports paths in this form
  const kwargs = { '~standard': { validate: async (value) => (value.limit > 9 ? { issues } : { value }) } };
  service.procedure('com.p', ([order]) => order.at.getUTCFullYear(), { args, kwargs });
  assert.throws(() => service.procedure('com.q', () => {}, { args: [z.string()] }), /not a Standard Schema/);
  const peer = await join();
  await peer.acceptRegistration();
  const order = { at: '2024-02-29T12:00:00Z', lines: [1] };
  peer.send(INVOCATION, 1, 1, {}, [order]);
  assert.deepEqual((await peer.expect(YIELD))[3], [2024]);
  for (const [field, ...sent] of [
    [/^args.0.lines.1: /, [{ ...order, lines: [1, 'two'] }]],
    [/^kwargs.limit: /, [order], { limit: 10 }],
  ]) {
    peer.send(INVOCATION, 2, 1, {}, ...sent);
    const error = await peer.expect(ERROR);
    assert.equal(error[4], 'wamp.error.invalid_argument');
    assert.match(error[5][0], field);
  }
});

test('an answer whose arguments would end the session fails only its call', async (t) => {
  const { service, join } = await setUp(t);
  const answers = [
    () => Promise.reject(new ApplicationError('com.invalid', [], ['no name'])),
    () => Promise.reject(new ApplicationError('com.invalid', [], 'no name')),
    () => new Result({ id: 1 }, { total: 1 }),
    () => new Result([], Buffer.of(1)),
  ];
  service.procedure('com.own', ([i]) => answers[i]());
  const peer = await join();
  await peer.acceptRegistration(1);
  await service.ready();
  const guest = ([partial], _, details) => (partial ? details.progress('text') : new Result([], ['text']));
  await Promise.all([service.session.register('com.guest', guest), peer.acceptRegistration(2)]);
  for (const [registration, argument] of [...answers.map((_, i) => [1, i]), [2, false]]) {
    peer.send(INVOCATION, 1, registration, {}, [argument]);
    assert.equal((await peer.expect(ERROR))[4], 'wamp.error.invalid_payload');
  }
  peer.send(INVOCATION, 2, 2, { receive_progress: true }, [true]);
  await peer.expect(ERROR);
});

test('nested wrappers that share their toJSON are all unwrapped', () => {
  /** @this {{get(): unknown}} */
  function toJSON() {
    return this.get();
  }
  const wrap = (/** @type {unknown} */ value) => ({ get: () => value, toJSON });
  assert.equal(encode([wrap(wrap(5))]), ',[5]');
});

test('a toJSON that returns a copy with the method takes effect once', () => {
  function toJSON() {
    return { ...this, price: this.price / 100, password: undefined };
  }
  let order = null;
  for (let i = 0; i < 30; i++) order = { price: 500, password: 'sesame', previous: order, toJSON };
  assert.equal(encode([order]), `,${JSON.stringify([order])}`);
  order.previous = { toJSON: () => Buffer.from([1, 2]) };
  assert.equal(encode([order]), ',[{"price":5,"previous":"\\u0000AQI="}]');
  order.previous = order;
  assert.throws(() => encode([order]), /refers to itself/);
});
