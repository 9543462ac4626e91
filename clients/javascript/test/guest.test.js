// The package and service.session get the same id for the same procedure.
'use strict';
const assert = require('node:assert/strict');
const { test } = require('node:test');
const { setUp } = require('./router');

test('the end of a registration through Autobahn keeps that of the package', async (t) => {
  const { service, join } = await setUp(t);
  service.procedure('com.p', () => 1, { invoke: 'roundrobin' });
  const peer = await join();
  await peer.acceptRegistration(5);
  await service.ready();
  const registering = service.session.register('com.p', () => 2, { invoke: 'roundrobin' });
  await peer.acceptRegistration(5);
  const registration = await registering;
  await Promise.all([registration.unregister(), service.call('com.next'), peer.answer('com.next')]);
  assert.equal(registration.active, false);
});
