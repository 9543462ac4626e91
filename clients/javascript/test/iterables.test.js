'use strict';
const assert = require('node:assert/strict');
const { EventEmitter, on, once } = require('node:events');
const { PassThrough, Readable } = require('node:stream');
const { test } = require('node:test');
const { ApplicationError, Service } = require('..');
const { TestClient } = require('../testing');
const { until } = require('./router');

function serve(t, handler, options) {
  const service = new Service({ logger: { info() {}, warn() {}, error() {} } });
  service.procedure('com.p', handler, options);
  const client = new TestClient(service);
  t.after(() => client.close());
  return client;
}

/** Functions that make each kind of async iterable from a generator function. */
const SOURCES = {
  'a ReadableStream': (generate) => ReadableStream.from(generate()),
  'a stream of Node.js': (generate) => Readable.from(generate()),
  "a library's own iterable": (generate) => ({ controller: new AbortController(), [Symbol.asyncIterator]: generate }),
};

async function* twoItems() {
  yield 'a';
  yield 'b';
}

for (const [kind, create] of Object.entries(SOURCES)) {
  test(`${kind} is streamed, and a plain call gets all its items`, async (t) => {
    const client = serve(t, async () => create(twoItems));
    assert.deepEqual(await Readable.from(client.stream('com.p')).toArray(), ['a', 'b']);
    assert.deepEqual(await client.call('com.p', [], { timeout: null }), ['a', 'b']);
  });

  test(`the error of ${kind} fails the call`, async (t) => {
    const client = serve(t, () => create(async function* () {
      yield 'a';
      throw new ApplicationError('com.broken');
    }));
    await assert.rejects(client.call('com.p', [], { timeout: null }), { error: 'com.broken' });
  });
}

/** Async iterables that never yield an item, and that report when they are closed. */
const SILENT_SOURCES = {
  ReadableStream: (released) => new ReadableStream({ cancel: released }),
  Readable: (released) => new Readable({ read() {} }).on('close', released),
  'events.on': (released) => on(new EventEmitter().on('removeListener', released), 'item'),
};

for (const [kind, create] of Object.entries(SILENT_SOURCES)) {
  for (const moment of ['before', 'after']) {
    test(`a silent ${kind} is released if the call is canceled ${moment} the handler returns it`, async (t) => {
      const handler = t.mock.fn(async (...[, , { signal }]) => {
        if (moment === 'before') await once(signal, 'abort');
        return create(released);
      });
      const released = t.mock.fn();
      const caller = new AbortController();
      const first = serve(t, handler).stream('com.p', [], { signal: caller.signal }).next();
      await until(() => handler.mock.callCount() > 0);
      await new Promise(setImmediate);
      caller.abort();
      await assert.rejects(first, { name: 'AbortError' });
      await until(() => released.mock.callCount() > 0);
    });
  }
}

test('an async iterable is one value if it has toJSON, is an array, or has a schema', async (t) => {
  const page = { data: [1], [Symbol.asyncIterator]: twoItems };
  const returns = { '~standard': { validate: ({ data }) => ({ value: data }) } };
  for (const [result, options] of [[{ ...page, toJSON: () => [1] }], [Object.assign([1], page)], [page, { returns }]]) {
    assert.deepEqual(await serve(t, () => result, options).call('com.p', [], { timeout: null }), [1]);
  }
});

/** Functions that each use a Node.js stream in a different way, and return the stream. */
const USES = {
  'has a listener': (feed) => feed.on('data', () => {}),
  'is paused by its reader': (feed) => feed.on('data', () => {}).pause(),
  'is read on demand': (feed) => feed.on('readable', () => {}),
  'is piped': (feed) => {
    feed.pipe(new PassThrough());
    return feed;
  },
  'flows': (feed) => feed.resume(),
  'is destroyed': (feed) => feed.destroy(),
};

for (const [state, use] of Object.entries(USES)) {
  test(`a stream of Node.js that ${state} gives a plain call no result, and is left alone`, async (t) => {
    const feed = use(Object.assign(new PassThrough(), { name: 'feed' }));
    const { destroyed } = feed;
    assert.equal(await serve(t, () => feed).call('com.p', [], { timeout: 60_000 }), null);
    assert.equal(feed.destroyed, destroyed);
  });
}

test('a stream of Node.js with a reader is streamed to a caller that takes partial results', async (t) => {
  const client = serve(t, () => Readable.from(twoItems()).on('data', () => {}));
  assert.deepEqual(await Readable.from(client.stream('com.p')).toArray(), ['a', 'b']);
});

test('a plain call gets the items of a paused stream without a reader, and the error of a destroyed one', async (t) => {
  const call = (handler) => serve(t, handler).call('com.p', [], { timeout: null });
  assert.deepEqual(await call(() => Readable.from(twoItems()).pause()), ['a', 'b']);
  const broken = new PassThrough().on('error', () => {}).destroy(new ApplicationError('com.broken'));
  await assert.rejects(call(() => broken), { error: 'com.broken' });
});

class Page {
  constructor(fields) {
    Object.assign(this, fields);
  }

  [Symbol.asyncIterator] = twoItems;
}

test('an async iterable with data fails its call, and the error says how to stream it', async (t) => {
  const pages = [{ data: [1], response: {} }, { data: [] }, { total: 0 }, { cursor: null }, { body: { id: 1 } }, { at: new Date(0) }];
  for (const fields of pages) {
    for (const page of [new Page(fields), { ...new Page(fields), next() {} }]) {
      const client = serve(t, () => page);
      await assert.rejects(client.call('com.p', [], { timeout: null }), /invalid_payload.*yield\*/);
      await assert.rejects(client.stream('com.p').next(), /invalid_payload.*yield\*/);
    }
  }
});

test('a generator cannot bypass the option returns', async (t) => {
  const returns = { '~standard': { validate: () => ({ value: [] }) } };
  await assert.rejects(serve(t, () => twoItems(), { returns }).call('com.p', [], { timeout: null }), /returns describes one result/);
});
