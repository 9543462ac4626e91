// Tests that a program sees the same values and errors with MessagePack as with JSON.
'use strict';
const assert = require('node:assert/strict');
const { test } = require('node:test');
const { ApplicationError, Service } = require('..');
const { json } = require('../lib/json');
const { msgpack } = require('../lib/msgpack');
const { TestClient } = require('../testing');
const { CALL, ERROR, EVENT, INVOCATION, RESULT, YIELD, setUp, until } = require('./router');

const BYTE_ORDER_MARK = '\ufeff';

/** Returns a value as it arrives, or the text of its refusal. */
function transfer(serializer, value) {
  try {
    return serializer.decode(serializer.asReceived(serializer.encode([value], 'args')))[0];
  } catch (error) {
    return `refused: ${error.message}`;
  }
}

const hexOf = (value) => Buffer.concat(msgpack.encode(value, 'value')).toString('hex');
const fromHex = (hex) => msgpack.decode(Buffer.from(`91${hex}`, 'hex'))[0];
const nest = (depth) => (depth === 0 ? 1 : [{ a: nest(depth - 1) }]);

class Point {
  x = 1;
  y = undefined;
  scale = () => {};
}

test('values arrive and are refused as with JSON', () => {
  const cycle = {};
  cycle.self = cycle;
  const longText = `${BYTE_ORDER_MARK}${BYTE_ORDER_MARK}${'é'.repeat(300)}`;
  const values = [
    null, undefined, true, 0, -0, 1.5, 2 ** 31, -(2 ** 31) - 1, 2 ** 32, 2 ** 32 + 0.5, Number.MIN_SAFE_INTEGER, 2 ** 53, 1e18, 2 ** 60,
    1e20, 1e21, 5n, 2n ** 53n + 1n, 2n ** 63n, 2n ** 64n - 1n, -(2n ** 63n), '', '😀', BYTE_ORDER_MARK, longText,
    'a'.repeat(70_000),
    JSON.parse(`{"b":1,"__proto__":{"__proto__":["${longText}"]},"c":2}`), { [longText]: 1, é: 2, constructor: 3, 7: 4 },
    { a: 1, prototype: { constructor: longText }, '\u{10000}': 2, '': 3 },
    new Date(0), new URL('ws://a/'), new Point(), new String('a'), Object.create(null), new Array(2), { toJSON: () => 2n ** 60n + 1n },
    Buffer.alloc(0), Buffer.of(0, 1).subarray(1), Uint8Array.of(1), Uint8Array.of(1).buffer, Buffer.alloc(3 << 20, 1), nest(400),
    NaN, -Infinity, new Map([[1, 2]]), new Set([1]), new Float32Array(1), new DataView(new ArrayBuffer(1)), new Error('a'), new Date(NaN),
    Symbol('a'), () => {}, cycle, nest(600),
  ];
  for (const value of values.flatMap((each) => [each, { key: each }])) {
    const [got, want] = [msgpack, json].map((serializer) => transfer(serializer, value));
    assert.deepEqual(got, want);
    assert.deepEqual(Object.keys(got?.constructor === Object ? got : {}), Object.keys(want?.constructor === Object ? want : {}));
  }
});

test('the toJSON that a program gives to BigInt takes effect', (t) => {
  BigInt.prototype.toJSON = function toJSON() {
    return `${this}n`;
  };
  t.after(() => delete BigInt.prototype.toJSON);
  for (const serializer of [json, msgpack]) assert.deepEqual(transfer(serializer, [5n, 2 ** 40]), ['5n', 2 ** 40]);
});

test('an integer is written as an integer, up to 64 bits', () => {
  assert.equal(hexOf(1_700_000_000_123), 'cf0000018bcfe5687b');
  assert.equal(hexOf(-(2 ** 31) - 1), 'd3ffffffff7fffffff');
  assert.equal(hexOf(2 ** 53), 'cf0020000000000000');
  const beyond = [2n ** 64n, 2n ** 64n + 1n, -(2n ** 63n) - 1n, 10n ** 400n];
  assert.deepEqual(transfer(msgpack, beyond), [2 ** 64, ...beyond.slice(1).map(String)]);
});

test('half a surrogate pair is refused, with its place', () => {
  assert.match(transfer(msgpack, { a: ['x\ud83d'] }), /^refused: args\[0\]\.a\[0\]: text with half a surrogate pair/);
  assert.match(transfer(msgpack, { '\ude00': 1 }), /^refused: args\[0\]\["\\ude00"\]: text with half a surrogate pair/);
});

test("other libraries' extensions and keys arrive as routers convert them to JSON", () => {
  for (const [hex, want] of [
    ['d6ff6553f100', '2023-11-14T22:13:20Z'],
    ['d7ff773594006553f100', '2023-11-14T22:13:20.5Z'],
    ['c70cff00000001ffffffffffffffff', '1969-12-31T23:59:59.000000001Z'],
    [`c70cff${'7f'.repeat(12)}`, Buffer.alloc(12, 0x7f)],
    ['d4ff00', null],
    ['d40000', null],
    ['d40705', Buffer.of(5)],
    ['86' + '0101' + 'c302' + 'c003' + 'cfffffffffffffffff04' + 'c4010105' + '92010206',
      { 1: 1, true: 2, null: 3, '18446744073709551615': 4, '\0AQ==': 5, '[1,2]': 6 }],
  ]) {
    assert.deepEqual(fromHex(hex), want);
  }
});

test('a session calls, answers and streams', async (t) => {
  const { service, join } = await setUp(t, { serializer: 'msgpack', maxMessageSize: 10_000 });
  service.procedure('com.p', function* count([n]) {
    if (n < 0) throw new ApplicationError('com.negative', [], { n });
    for (let i = 0; i < n; i++) yield i;
  });
  const peer = await join();
  await peer.acceptRegistration(2 ** 52);
  const bytes = Buffer.of(1, 2);
  const result = service.call('com.q', [bytes], { kwargs: { a: 1 } });
  bytes.fill(0);
  const [, request, , , ...sent] = await peer.expect(CALL);
  assert.deepEqual(sent, [[Buffer.of(1, 2)], { a: 1 }]);
  peer.send(RESULT, request, {}, [Buffer.of(3)]);
  assert.deepEqual(await result, Buffer.of(3));
  await assert.rejects(service.call('com.q', [Buffer.alloc(10_000)]), { error: 'wamp.error.payload_size_exceeded' });

  for (const n of [0, 15, 16, 2500]) {
    peer.send(INVOCATION, 2 ** 40, 2 ** 52, {}, [n]);
    assert.deepEqual(await peer.expect(YIELD), [YIELD, 2 ** 40, {}, [Array.from({ length: n }, (_, i) => i)]]);
  }
  peer.send(INVOCATION, 1, 2 ** 52, {}, [-1]);
  assert.deepEqual(await peer.expect(ERROR), [ERROR, INVOCATION, 1, {}, 'com.negative', [], { n: -1 }]);
});

test('each handler of a topic gets its own binary data', async (t) => {
  const { service, join } = await setUp(t, { serializer: 'msgpack' });
  const seen = [];
  for (let i = 0; i < 2; i++) service.subscribe('com.t', ([bytes]) => seen.push(bytes[0]++));
  const peer = await join();
  await peer.acceptSubscription(5);
  peer.send(EVENT, 5, 1, {}, [Buffer.of(7)]);
  await until(() => seen.length === 2);
  assert.deepEqual(seen, [7, 7]);
});

test("the test client uses the service's serializer", async () => {
  const service = new Service({ serializer: 'msgpack' });
  service.procedure('com.echo', ([value]) => value);
  const client = new TestClient(service);
  assert.equal(await client.call('com.echo', ['\0AQ==']), '\0AQ==');
  await service.publish('com.t', [Buffer.of(1)]);
  assert.deepEqual(client.published[0].args, [Buffer.of(1)]);
  await client.close();
});
