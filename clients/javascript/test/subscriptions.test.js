'use strict';
const assert = require('node:assert/strict');
const { test } = require('node:test');
const { setImmediate } = require('node:timers/promises');
const { Service } = require('..');
const {
  CALL, ERROR, EVENT, GOODBYE, PUBLISH, RESULT, SUBSCRIBE, SUBSCRIBED, UNSUBSCRIBE, UNSUBSCRIBED, setUp, until,
} = require('./router');

const timeout = 600_000;

/** Waits until the service has read all messages from the router. Fails if it has sent anything unexpected. */
async function roundTrip(service, peer) {
  await Promise.all([service.call('com.p', [], { timeout }), peer.answer('com.p')]);
}

test('a started service subscribes before its next call, also after a reconnect, until the subscription is ended', async (t) => {
  const { service, join } = await setUp(t);
  let peer = await join();
  await service.ready();
  const got = [];
  const end = service.subscribe('com.t', ([number]) => got.push(number));
  let ready = false;
  service.ready().then(() => (ready = true));
  const call = service.call('com.p', [], { timeout });
  const [, request] = await peer.expect(SUBSCRIBE);
  await Promise.all([call, peer.answer('com.p')]);
  assert.deepEqual([ready, service.state], [false, 'ready']);
  peer.sendTogether([SUBSCRIBED, request, 5], [EVENT, 5, 1, {}, [1]], [GOODBYE, {}, 'wamp.close.drained']);
  peer = await join();
  await peer.acceptSubscription(6, [{}, 2]);
  await until(() => got.length === 2 && ready);
  end();
  end();
  assert.equal((await peer.expect(UNSUBSCRIBE))[2], 6);
  peer.send(EVENT, 6, 1, {}, [3]);
  await roundTrip(service, peer);
  assert.deepEqual(got, [1, 2]);
});

test('handlers share a topic, and each has its own arguments and retained events', async (t) => {
  const { service, join } = await setUp(t);
  const got = { first: [], second: [] };
  const endFirst = service.subscribe('com.t', (args) => got.first.push(args.pop()), { retained: true });
  let peer = await join();
  assert.equal((await peer.acceptSubscription(5, [{ retained: true }, 'old'])).get_retained, true);
  await service.ready();
  service.subscribe('com.t', (args) => got.second.push(args.pop()), { retained: true });
  await peer.acceptSubscription(5, [{ retained: true }, 'old'], [{}, 'new']);
  await until(() => got.first.length === 2 && got.second.length === 2);
  assert.deepEqual(got, { first: ['old', 'new'], second: ['old', 'new'] });
  endFirst();
  await roundTrip(service, peer); // this fails if the service has sent UNSUBSCRIBE
  peer.socket.terminate();
  peer = await join();
  assert.equal((await peer.acceptSubscription(5)).get_retained, true);
});

test('a saved position is not shared', async (t) => {
  const { service } = await setUp(t);
  const end = service.subscribe('com.t', () => {});
  assert.throws(() => service.subscribe('com.t', () => {}, { resume: 'saved' }), /cannot share its topic/);
  end();
  service.subscribe('com.t', () => {}, { resume: 'saved' });
  assert.throws(() => service.subscribe('com.t', () => {}), /cannot share its topic/);
});

test('a subscription that replaces an unanswered one has its own position', async (t) => {
  const { service, join } = await setUp(t);
  const peer = await join();
  await service.ready();
  const got = [];
  service.subscribe('com.t', () => got.push('ended'), { resume: 'a' })();
  service.subscribe('com.t', ([name]) => got.push(name), { resume: 'b', onGap: () => got.push('gap') });
  await peer.acceptSubscription(5, [{ _position: 'a1' }, 'behind a']);
  await peer.expect(UNSUBSCRIBE);
  assert.equal((await peer.acceptSubscription(5, [{ _position: 'b1' }, 'behind b']))._position, 'b');
  await until(() => got.length > 0);
  assert.deepEqual(got, ['behind b']);
});

test('in any order of subscribing, ending and answers, the router has the topics that have a handler', async (t) => {
  const { service, join } = await setUp(t, { silenceTimeout: timeout });
  const peer = await join();
  await service.ready();
  let seed = 1;
  const random = (n) => (seed = (seed * 48271) % 2147483647) % n;
  const atRouter = new Set();
  const handlers = [];

  /** Answers every request that the service has sent so far. */
  async function answerAll() {
    const marker = service.call('com.marker', [], { timeout });
    await until(() => peer.inbox.some(([type]) => type === CALL));
    const requests = peer.inbox.splice(0);
    for (const [type, request, id, uri] of requests.filter(([kind]) => kind !== CALL)) {
      if (type === SUBSCRIBE) atRouter.add(Number(uri.at(-1)));
      else assert.ok(atRouter.delete(id));
      peer.send(...(type === SUBSCRIBE ? [SUBSCRIBED, request, Number(uri.at(-1))] : [UNSUBSCRIBED, request]));
    }
    peer.send(RESULT, requests.find(([type]) => type === CALL)[1], {});
    await marker;
    await setImmediate();
    return requests.length - 1;
  }

  for (let round = 0; round < 30; round++) {
    for (let step = random(12); step >= 0; step--) {
      const topic = 1 + random(2);
      const options = { resume: random(2) === 0, retained: random(2) === 0 };
      const handler = { topic, events: 0 };
      if (random(6) === 0) await answerAll();
      if (random(5) < 3) handlers.splice(random(handlers.length + 1), 1)[0]?.end();
      else handlers.push(Object.assign(handler, { end: service.subscribe(`com.t${topic}`, () => handler.events++, options) }));
    }
    while (await answerAll() > 0);
    await service.ready();
    assert.deepEqual([...atRouter].sort(), [...new Set(handlers.map(({ topic }) => topic))].sort(), `round ${round}`);
    for (const handler of handlers) handler.events = 0;
    for (const id of atRouter) peer.send(EVENT, id, 1, {});
    await until(() => handlers.every(({ events }) => events === 1));
  }
});

test('a refused subscription is repeated, and does not keep the state from ready', async (t) => {
  const { service, join } = await setUp(t);
  service.subscribe('com.t', () => {});
  const peer = await join();
  peer.send(ERROR, SUBSCRIBE, (await peer.expect(SUBSCRIBE))[1], {}, 'wamp.error.not_authorized');
  await until(() => service.state === 'ready');
  await peer.acceptSubscription(5);
  await service.ready();
});

test('a slow handler that resumes gets the events beyond its backlog from the history', async (t) => {
  const { service, join } = await setUp(t, { maxBacklog: 3000 });
  const got = [];
  let proceed = false;
  service.subscribe('com.t', async ([number]) => {
    await until(() => proceed);
    got.push(number);
  }, { resume: true, onGap: () => got.push('gap') });
  const history = Array.from({ length: 30 }, (_, i) => [{ _position: `${i + 1}` }, i]);
  const peer = await join();
  await peer.acceptSubscription(5, [{ _notice: 'start', _position: '0' }], ...history);
  await until(() => peer.inbox.length > 0);
  proceed = true;
  while (got.length < history.length) {
    await peer.expect(UNSUBSCRIBE);
    await until(() => peer.inbox.length > 0);
    await peer.acceptSubscription(5, ...history.slice(Number(peer.inbox[0][2]._position)));
    await until(() => peer.inbox.length > 0 || got.length === history.length);
  }
  assert.deepEqual(got, [...history.keys()]);
});

test("publish has WAMP's options, and refuses one that would address the wrong clients", async (t) => {
  const { service, join } = await setUp(t);
  const peer = await join();
  const lists = { eligible: [1], exclude: [2], eligibleAuthid: ['a'], excludeAuthid: ['b'], eligibleAuthrole: [], excludeAuthrole: ['c'] };
  service.publish('com.t', [], { retain: true, excludeMe: false, ...lists }).catch(() => {});
  assert.deepEqual((await peer.expect(PUBLISH))[2], {
    acknowledge: true, retain: true, exclude_me: false, eligible: [1], exclude: [2],
    eligible_authid: ['a'], exclude_authid: ['b'], eligible_authrole: [], exclude_authrole: ['c'],
  });
  for (const options of [{ eligibleAuthid: 'ann' }, { eligibleAuthid: [undefined] }, { eligible: null }, { eligible_authid: ['ann'] }]) {
    await assert.rejects(service.publish('com.t', [], options), TypeError);
  }
});

test('a subscription costs about as much as a procedure, however many there are', () => {
  const [procedures, subscriptions] = ['procedure', 'subscribe'].map((method) => {
    const service = new Service();
    const began = process.cpuUsage();
    for (let i = 0; i < 30_000; i++) service[method](`device.${i}.status`, () => {});
    return process.cpuUsage(began).user;
  });
  assert.ok(subscriptions < 15 * procedures, `${subscriptions} µs against ${procedures} µs`);
});
