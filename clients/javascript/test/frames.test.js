// Tests the package's frames against the reader of the library ws.
'use strict';
const assert = require('node:assert/strict');
const { randomBytes } = require('node:crypto');
const { Writable } = require('node:stream');
const { test } = require('node:test');
const { Receiver } = require('ws');
const { FrameWriter } = require('../lib/node/frames');

const SIZES = [0, 1, 2, 3, 4, 5, 125, 126, 127, 65_535, 65_536, 65_537, 7, 300_001, 40_000, 40_000, 9];
const MESSAGES = SIZES.flatMap((size) => ['x'.repeat(size), 'é😀'.repeat(size), [randomBytes(size)], [Buffer.of(1), randomBytes(size)]]);

for (const [flushEvery, readEvery] of [[1, 1], [3, 1], [1, 5], [3, 7], [Infinity, Infinity]]) {
  test(`messages arrive whole with a flush after ${flushEvery}, and a stream that reads after ${readEvery}`, () => {
    const arrived = [];
    const receiver = new Receiver({ isServer: true, allowSynchronousEvents: true });
    receiver.on('message', (data, isBinary) => arrived.push(isBinary ? data : data.toString()));
    // Like a socket with a full buffer, the stream reads a chunk only later.
    const writes = [];
    const writer = new FrameWriter(new Writable({ write: (chunk, _, done) => writes.push({ chunk, done }) }));
    function read() {
      while (writes.length > 0) {
        const { chunk, done } = writes.shift();
        receiver.write(Buffer.from(chunk));
        done();
      }
    }
    for (const [i, message] of MESSAGES.entries()) {
      writer.add(message);
      if ((i + 1) % flushEvery === 0) writer.flush();
      if ((i + 1) % readEvery === 0) read();
    }
    writer.flush();
    read();
    assert.deepEqual(arrived, MESSAGES.map((message) => (typeof message === 'string' ? message : Buffer.concat(message))));
  });
}

test('each frame has its own mask', () => {
  const frames = new Set();
  const write = (chunk, _, done) => {
    frames.add(chunk.toString('hex'));
    done();
  };
  const writer = new FrameWriter(new Writable({ write }));
  for (let i = 0; i < 5000; i++) {
    writer.add('same');
    writer.flush();
  }
  assert.ok(frames.size > 4990, `${frames.size} different frames`);
});
