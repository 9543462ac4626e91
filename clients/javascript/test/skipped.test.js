// Tests what becomes of the events that a full queue has left to the history.
'use strict';
const assert = require('node:assert/strict');
const { test } = require('node:test');
const { platform } = require('../lib/node/index');
const { EVENT, UNSUBSCRIBE, UNSUBSCRIBED, setUp, until } = require('./router');

const LOST = 'events of com.t are lost because their handler is too slow';

/** Returns a service whose handler waits for proceed, and functions that drive it. */
async function subscribe(t, options) {
  const atExit = t.mock.method(platform, 'atExit', () => {});
  const { service, join, welcome, log } = await setUp(t, { maxBacklog: 3000 });
  let proceed;
  const released = new Promise((resolve) => (proceed = resolve));
  service.subscribe('com.t', () => released, options);
  let peer = await join();

  async function roundTrip() {
    const call = service.call('com.p', [], { timeout: null });
    await peer.answer('com.p');
    await call;
  }

  async function accept(...notices) {
    await peer.acceptSubscription(5, ...notices.map((details) => [details]));
    await roundTrip();
  }

  function flood() {
    for (let i = 1; i <= 10; i++) peer.send(EVENT, 5, i, { _position: `${i}` }, ['x'.repeat(1000)]);
  }

  async function pause() {
    flood();
    peer.send(UNSUBSCRIBED, (await peer.expect(UNSUBSCRIBE))[1]);
  }

  async function reconnect(abilities) {
    peer.socket.terminate();
    peer = await welcome(abilities);
  }

  /** Stops the service, and checks the exit status and the log. The handler proceeds only when no SUBSCRIBE can follow. */
  async function expectStatus(status) {
    const stopped = service.stop();
    await until(() => service.stopping);
    peer.socket.terminate();
    proceed();
    await stopped;
    assert.equal(Math.max(0, ...atExit.mock.calls.map((call) => call.arguments[0]())), status);
    assert.equal(log.includes(LOST), status === 1, log.join());
  }

  await accept();
  return { service, peer, proceed, accept, flood, pause, reconnect, roundTrip, expectStatus };
}

test('a stop before the handler has caught up is a loss', async (t) => {
  const { pause, expectStatus } = await subscribe(t);
  await pause();
  await expectStatus(1);
});

test('a stop before the handler has caught up calls onGap', async (t) => {
  const onGap = t.mock.fn();
  const { pause, expectStatus } = await subscribe(t, { onGap });
  await pause();
  await expectStatus(0);
  assert.equal(onGap.mock.callCount(), 1);
});

test('a program that saves its position loses nothing at a stop', async (t) => {
  const { pause, expectStatus } = await subscribe(t, { resume: '0' });
  await pause();
  await expectStatus(0);
});

test('a queue that fills up during the stop is a loss', async (t) => {
  const { service, peer, flood, expectStatus } = await subscribe(t);
  void service.stop();
  await peer.expect(UNSUBSCRIBE);
  flood();
  await peer.expect(UNSUBSCRIBE);
  await expectStatus(1);
});

test('a history that is too short for a slow handler is a loss', async (t) => {
  const { pause, proceed, accept, expectStatus } = await subscribe(t);
  await pause();
  proceed();
  await accept({ _notice: 'gap', _lost: true, _position: '9' });
  await expectStatus(1);
});

test('a handler that has caught up has lost nothing', async (t) => {
  const { pause, reconnect, proceed, accept, expectStatus } = await subscribe(t);
  await pause();
  proceed();
  await accept({ _notice: 'start', _position: '10' });
  await reconnect();
  await accept({ _notice: 'gap', _lost: true, _position: '99' }); // the outage has caused this one
  await expectStatus(0);
});

test('a gap long after a pause is not attributed to the handler', async (t) => {
  const { peer, pause, proceed, accept, roundTrip, expectStatus } = await subscribe(t);
  await pause();
  proceed();
  await accept({ _notice: 'start', _position: '10' });
  const later = performance.now() + 61_000;
  t.mock.method(performance, 'now', () => later);
  peer.send(EVENT, 5, 11, { _notice: 'gap', _lost: true, _position: '99' });
  await roundTrip();
  await expectStatus(0);
});
