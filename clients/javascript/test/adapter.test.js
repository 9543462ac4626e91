// Tests that using Autobahn directly through service.session does not disturb the package's handlers.
'use strict';
const assert = require('node:assert/strict');
const { test } = require('node:test');
const autobahn = require('autobahn');
const { CALL, CANCEL, ERROR, EVENT, INVOCATION, RESULT, SUBSCRIBE, SUBSCRIBED, UNSUBSCRIBE, setUp, until } = require('./router');

test('unregistering through Autobahn keeps the registration of the package', async (t) => {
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

test('an encrypted result that is passed on fails only its call', async (t) => {
  const { service, join } = await setUp(t);
  service.procedure('com.own', () => service.call('com.secret'));
  const peer = await join();
  await peer.acceptRegistration(1);
  await service.ready();
  await Promise.all([service.session.register('com.guest', () => service.session.call('com.secret')), peer.acceptRegistration(2)]);
  for (const [registration, error] of [[1, 'wamp.error.runtime_error'], [2, 'wamp.error.invalid_payload']]) {
    peer.send(INVOCATION, registration, registration, {});
    peer.send(RESULT, (await peer.expect(CALL))[1], { enc_algo: 'cryptobox' }, '\0AQI=');
    assert.equal((await peer.expect(ERROR))[4], error);
  }
});

test('the answers to a call that is canceled through Autobahn keep the session', async (t) => {
  const { service, join } = await setUp(t);
  const peer = await join();
  await service.ready();
  for (const [mode, error] of [['kill', 'wamp.error.canceled'], [undefined, 'Cancelled']]) {
    const call = service.session.call('com.slow');
    const failed = assert.rejects(call, { error });
    call.cancel({ mode });
    await peer.expect(CALL);
    const [, request] = await peer.expect(CANCEL);
    peer.sendTogether([RESULT, request, { progress: true }], [ERROR, CALL, request, {}, 'wamp.error.canceled']);
    await Promise.all([failed, service.call('com.next'), peer.answer('com.next')]);
  }
});

test('an error of Autobahn without a URI fails only its call', async (t) => {
  const { service, join } = await setUp(t);
  const peer = await join();
  await service.ready();
  await Promise.all([service.session.register('com.p', () => Promise.reject(new autobahn.Error(404))), peer.acceptRegistration(1)]);
  peer.send(INVOCATION, 1, 1, {});
  assert.equal((await peer.expect(ERROR))[4], 'wamp.error.invalid_payload');
});

test('a handler of Autobahn cannot change the event that the package delivers', async (t) => {
  const { service, join } = await setUp(t);
  const received = new Promise((resolve) => service.subscribe('com.t', resolve));
  const peer = await join();
  await peer.acceptSubscription(1);
  await service.ready();
  await Promise.all([service.session.subscribe('com.t', (args) => args.shift()), peer.acceptSubscription(1, [{}, 'a', 'b'])]);
  assert.deepEqual(await received, ['a', 'b']);
});

test("a handler of Autobahn gets no notice of the package's subscription", async (t) => {
  const { service, join } = await setUp(t);
  service.subscribe('com.t', () => {});
  const peer = await join();
  await peer.acceptSubscription(1);
  await service.ready();
  const got = [];
  await Promise.all([service.session.subscribe('com.t', (args) => got.push(args)), peer.acceptSubscription(1)]);
  peer.sendTogether([EVENT, 1, 1, { _notice: 'start', _position: 'a' }], [EVENT, 1, 2, { _position: 'b' }, ['event']]);
  await until(() => got.length > 0);
  assert.deepEqual(got, [['event']]);
});

test('a Service with hooks refuses handlers of Autobahn, and still makes its calls', async (t) => {
  const { service, join } = await setUp(t);
  service.use((_, next) => next());
  const peer = await join();
  await service.ready();
  assert.throws(() => service.session.register('com.p', () => {}), /would run without the hooks/);
  assert.throws(() => service.session.subscribe('com.t', () => {}), /would run without the hooks/);
  await Promise.all([service.session.call('com.next'), peer.answer('com.next')]);
});

/** Each of these functions subscribes a handler, and resolves with a function that unsubscribes it. */
const SUBSCRIBERS = {
  async 'the package'(service, topic, handler) {
    const end = service.subscribe(topic, handler);
    await service.ready();
    return end;
  },
  async Autobahn(service, topic, handler) {
    const subscription = await service.session.subscribe(topic, handler);
    return () => subscription.unsubscribe();
  },
};

for (const [leaving, coming] of [['the package', 'Autobahn'], ['Autobahn', 'the package'], ['Autobahn', 'Autobahn']]) {
  /** Ends the subscription to com.t, which has ID 5, while a SUBSCRIBE for topic is unanswered. */
  async function overlap(t, topic) {
    const { service, join } = await setUp(t);
    const peer = await join();
    await service.ready();
    const [end] = await Promise.all([SUBSCRIBERS[leaving](service, 'com.t', () => {}), peer.acceptSubscription(5)]);
    const events = [];
    SUBSCRIBERS[coming](service, topic, (args) => events.push(args)).catch(() => {});
    end();
    const [, request] = await peer.expect(SUBSCRIBE);
    const sendsNothingElse = () => Promise.all([service.call('com.next'), peer.answer('com.next')]);
    return { peer, request, events, sendsNothingElse };
  }

  test(`${leaving} keeps a subscription that ${coming} is about to get`, async (t) => {
    const { peer, request, events, sendsNothingElse } = await overlap(t, 'com.t');
    peer.sendTogether([SUBSCRIBED, request, 5], [EVENT, 5, 1, {}, []]);
    await until(() => events.length > 0);
    await sendsNothingElse();
  });

  test(`${leaving} unsubscribes once ${coming} is refused`, async (t) => {
    const { peer, request, sendsNothingElse } = await overlap(t, 'com.t');
    await sendsNothingElse();
    peer.send(ERROR, SUBSCRIBE, request, {}, 'wamp.error.not_authorized');
    assert.equal((await peer.expect(UNSUBSCRIBE))[2], 5);
  });

  test(`${leaving} unsubscribes at once while ${coming} asks for another topic`, async (t) => {
    const { peer } = await overlap(t, 'com.other');
    assert.equal((await peer.expect(UNSUBSCRIBE))[2], 5);
  });
}
