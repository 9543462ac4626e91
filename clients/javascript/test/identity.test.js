'use strict';
const assert = require('node:assert/strict');
const { test } = require('node:test');
const { Service, identityOf } = require('..');
const { setUp, until } = require('./router');

test('HELLO has a copy of authextra, without the entries of the package', async (t) => {
  const authextra = { device: { key: Buffer.from([1, 2]) }, instance: 'other', moves: false, repeats_calls: false, succeeds: 7 };
  const { join, log } = await setUp(t, { instance: 'one', authextra });
  authextra.device.key = null;
  const { hello } = await join();
  assert.deepEqual(hello.authextra, { device: { key: '\0AQI=' }, instance: 'one', moves: true, repeats_calls: true });
  assert.match(log[0], /instance, repeats_calls, moves, succeeds/);
});

test('authextra that cannot be sent is refused at once', () => {
  for (const authextra of ['acme', ['acme'], new Date(), new Map([['org', 'acme']]), { count: NaN }]) {
    assert.throws(() => new Service({ authextra }), /^TypeError: authextra/);
  }
});

test('identityOf follows the current session', async (t) => {
  const { service, join } = await setUp(t);
  assert.equal(identityOf(service), undefined);
  for (const given of [{ authid: 'ann', authrole: 'user', authextra: { plan: 'gold' } }, { authid: 'bob', authrole: 'guest' }]) {
    const peer = await join(given);
    await until(() => service.state === 'ready');
    assert.deepEqual(identityOf(service), { authextra: {}, ...given });
    peer.socket.terminate();
    await until(() => identityOf(service) === undefined);
  }
  assert.throws(() => identityOf({}), /identityOf takes a Service/);
});
