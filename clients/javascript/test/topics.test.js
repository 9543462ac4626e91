'use strict';
const assert = require('node:assert/strict');
const { test } = require('node:test');
const { Topic } = require('../lib/topics');
const { SUBSCRIBE, SUBSCRIBED, UNSUBSCRIBE, UNSUBSCRIBED, setUp } = require('./router');

const TOPICS = Array.from({ length: 100 }, (_, i) => `com.t${i + 1}`);

/** Accepts a SUBSCRIBE for each topic. The number in the topic's name becomes the subscription ID. */
async function accept(peer, ...topics) {
  for (const topic of topics) peer.send(SUBSCRIBED, (await peer.expect(SUBSCRIBE, topic))[1], Number(topic.slice('com.t'.length)));
}

async function subscribeToAll(t) {
  const { service, join } = await setUp(t);
  for (const topic of TOPICS) service.subscribe(topic, () => {});
  const peer = await join();
  await accept(peer, ...TOPICS);
  await service.ready();
  return { service, join, peer };
}

test('subscribing and unsubscribing do not iterate over other topics', async (t) => {
  const { service, peer } = await subscribeToAll(t);
  const isOpen = t.mock.method(Topic.prototype, 'isOpen');
  const end = service.subscribe('com.t999', () => {});
  await accept(peer, 'com.t999');
  await service.ready();
  end();
  await peer.expect(UNSUBSCRIBE);
  assert.deepEqual(new Set(isOpen.mock.calls.map((call) => call.this.uri)), new Set(['com.t999']));
});

test('unchanged topics are subscribed again after a revocation and a reconnect', async (t) => {
  const { service, join, peer } = await subscribeToAll(t);
  service.subscribe('com.t999', () => {});
  peer.send(UNSUBSCRIBED, 0, { subscription: 7 });
  await accept(peer, 'com.t999', 'com.t7');
  await service.ready();
  peer.send(UNSUBSCRIBED, 0, { subscription: 8 });
  await accept(peer, 'com.t8');
  peer.socket.terminate();
  await accept(await join(), ...TOPICS, 'com.t999');
});
