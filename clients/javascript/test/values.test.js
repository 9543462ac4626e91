'use strict';
const assert = require('node:assert/strict');
const { once } = require('node:events');
const { Readable } = require('node:stream');
const { test } = require('node:test');
const { setImmediate } = require('node:timers/promises');
const { z } = require('zod');
const { ApplicationError, Result } = require('..');
const browser = require('../lib/browser/values');
const { json } = require('../lib/json');
const { payload } = require('../lib/payloads');
const { CALL, ERROR, EVENT, INVOCATION, PUBLISH, RESULT, YIELD, setUp, until } = require('./router');

const { decode } = json;
/** Returns the JSON text of a payload, with a comma before each field. */
const encode = (args, kwargs) => payload(json, args, kwargs).map((field) => `,${field}`).join('');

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

class Money {
  #cents = 5;

  get cents() {
    return this.#cents;
  }
}

const UNSENDABLE = [
  new Map([[1, 2]]), new Set([1]), new Blob(['a']).stream(), new Error('text'), /a/, new URLSearchParams('a=1'), [1].values(),
  new Float32Array(1), Readable.from([]), NaN, Infinity, -Infinity, Symbol('a'), new Date(NaN), Promise.resolve(1), new Money(),
  Object.assign(new Error('text'), { code: 'ENOENT' }),
];

test('a value that would arrive changed is refused at any depth, with its place', () => {
  for (const value of UNSENDABLE) {
    assert.throws(() => encode([1, value]), { error: 'wamp.error.invalid_payload', message: /^args\[1\]: / });
    assert.throws(() => encode([{ a: [0, { 'b c': value }] }]), { message: /^args\[0\]\.a\[1\]\["b c"\]: / });
    assert.throws(() => encode([], { limit: { toJSON: () => value } }), { message: /^kwargs\.limit: / });
  }
  assert.throws(() => encode([[() => {}]]), { message: 'args[0][0]: a function cannot be sent' });
  assert.throws(() => encode([], new Map([[1, 2]])), /kwargs: a value of type Map cannot be sent/);
});

test('a result or error that would arrive changed fails its call', async (t) => {
  const { service, join } = await setUp(t);
  const answers = [
    ['result.average: NaN is not a finite number', () => ({ average: NaN })],
    ['result: a function cannot be sent', () => () => {}],
    ['kwargs.why: a value of type Error cannot be sent',
      () => Promise.reject(new ApplicationError('com.no', [], { why: new Error() })), 'com.no'],
    ['the arguments are not an array', () => new Result({ id: 1 })],
  ];
  service.procedure('com.p', ([i]) => answers[i][1]());
  const peer = await join();
  await peer.acceptRegistration();
  for (const [i, [reason, , want = 'wamp.error.invalid_payload']] of answers.entries()) {
    peer.send(INVOCATION, 1, 1, {}, [i]);
    const [, , , , uri, args] = await peer.expect(ERROR);
    assert.deepEqual([uri, args], [want, [`the answer of com.p cannot be sent: ${reason}`]]);
  }
});

test('an integer that a number would change arrives as a BigInt, and is sent with the same digits', () => {
  const numbers = ['0', '-9007199254740991', '9007199254740992', '1000000000000000000', '1e+21', '1.2345678901234568e+300'];
  // A number would round 1234567890123456800 to ...768, and print 2^63 as ...6000.
  const bigints = ['9007199254740993', '-1234567890123456789', '1234567890123456800', '9223372036854775808', '1'.padEnd(400, '0')];
  for (const [texts, parse] of [[numbers, Number], [bigints, BigInt]]) {
    for (const digits of texts) {
      const text = `[${digits},{"__proto__":[${digits}],"a\\\\":"\\" ${digits} ","b":"\\u0000AQ=="},"${digits}"]`;
      const [value, object, string] = decode(text);
      assert.deepEqual([value, string], [parse(digits), digits]);
      assert.deepEqual(Object.values(object), [[parse(digits)], `" ${digits} `, Buffer.of(1)]);
      assert.equal(encode([value, object, string]), `,${text}`);
    }
  }
  assert.deepEqual(decode(`[${'9'.repeat(4301)}]`), ['9'.repeat(4301)]);
});

test('a string that looks like the placeholder of a literal is sent as it is', () => {
  const values = ['wamp-literal', 5n, { 'wamp-literal': '"wamp-literal' }, Buffer.alloc(2000, 1), 6n];
  assert.deepEqual(decode(encode(values).slice(1)), [values[0], 5, values[2], values[3], 6]);
});

test('only NUL followed by valid base64 arrives as binary data', () => {
  const wrong = ['A===', '====', 'AQ=I', '=AQI', 'AQ-_', 'AQ\u0141=', 'AQI', 'AQI ', 'AQ= ', 'AQ =', '\r\n\r\n', '    AQ==', 'AQ==AQ=='];
  const right = { '': [], AQID: [1, 2, 3], 'AQI=': [1, 2], 'AQ==': [1], 'AR==': [1] };
  // A long text is checked in another way than a short one.
  for (const zeros of [Buffer.alloc(0), Buffer.alloc(3000)]) {
    const marked = (end) => `\0${zeros.toString('base64')}${end}`;
    assert.deepEqual(decode(JSON.stringify(wrong.map(marked))), wrong.map(marked));
    for (const [end, bytes] of Object.entries(right)) {
      assert.deepEqual(decode(JSON.stringify([marked(end)])), [Buffer.of(...zeros, ...bytes)]);
    }
  }
});

test('a large number stays that number', () => {
  const numbers = [2 ** 60, -(2 ** 63), 1_700_000_000_123 * 1e6, 1e20, 1e21];
  assert.deepEqual(decode(encode(numbers).slice(1)), numbers);
});

test('a BigInt does not change how the values beside it are sent', () => {
  const values = [new Date(0), { a: undefined, b() {}, c: [undefined, null] }, new Array(2), 'a"\n', true, -0];
  assert.equal(encode([values, 5n]), `,[${JSON.stringify(values)},5]`);
});

test('a plain call of a stream gets each item as it was when it was yielded', async (t) => {
  const { service, join } = await setUp(t);
  service.procedure('com.p', function* () {
    const sum = { total: 0 };
    for (const n of [1, 2, 3]) {
      sum.total += n;
      yield sum;
    }
  });
  const peer = await join();
  await peer.acceptRegistration();
  peer.send(INVOCATION, 1, 1, {});
  assert.deepEqual((await peer.expect(YIELD))[3], [[{ total: 1 }, { total: 3 }, { total: 6 }]]);
});

test('an encrypted payload reaches no handler and no caller', async (t) => {
  const { service, join, log } = await setUp(t);
  const handler = t.mock.fn();
  service.procedure('com.p', handler);
  service.subscribe('com.t', handler);
  const peer = await join();
  await peer.acceptSubscription(5);
  await peer.acceptRegistration();
  const encrypted = { enc_algo: 'cryptobox' };
  peer.send(INVOCATION, 1, 1, encrypted, '\0AQI=');
  assert.equal((await peer.expect(ERROR))[4], 'wamp.error.invalid_argument');
  peer.send(EVENT, 5, 1, encrypted, '\0AQI=');
  await until(() => handler.mock.callCount() > 0 || /dropped an event: an encrypted payload/.test(log.join()));
  assert.equal(handler.mock.callCount(), 0);
  for (const [progress, request] of [[false, () => service.call('com.q')], [true, () => service.stream('com.q').next()]]) {
    const failed = assert.rejects(request(), { error: 'wamp.error.invalid_payload' });
    peer.send(RESULT, (await peer.expect(CALL))[1], { ...encrypted, progress }, '\0AQI=');
    await failed;
  }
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
  assert.equal(encode(values), `,${JSON.stringify(values)}`);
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
    assert.equal((await peer.expect(ERROR))[4], registration === 1 && argument < 2 ? 'com.invalid' : 'wamp.error.invalid_payload');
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
