'use strict';
const assert = require('node:assert/strict');
const { test } = require('node:test');
const { Session } = require('../lib/session');
const { setUp, until } = require('./router');

for (const [abilities, want] of [[{ x_heartbeats: true }, 2000], [{}, 30_000]]) {
  test(`a router that announces ${JSON.stringify(abilities)} may be silent for ${want} ms`, async (t) => {
    const { join } = await setUp(t);
    const watch = t.mock.method(Session.prototype, 'watch', () => {});
    const began = performance.now();
    await join(abilities);
    await until(() => watch.mock.callCount() === 1);
    const [timeout] = watch.mock.calls[0].arguments;
    // The package adds the time for connecting to the timeout. This is an upper bound of that time.
    const connecting = performance.now() - began;
    assert.ok(timeout >= want && timeout <= want + connecting, `${timeout} ms`);
  });
}
