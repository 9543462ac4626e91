// Tests the subscriptions and registrations that steps of onSession make.
'use strict';
const assert = require('node:assert/strict');
const { test } = require('node:test');
const { setImmediate } = require('node:timers/promises');
const { register } = require('..');
const { platform: browser } = require('../lib/browser/index');
const { scopes } = require('../lib/scope');
const { EVENT, INVOCATION, REGISTER, UNREGISTER, UNREGISTERED, YIELD, setUp, until } = require('./router');

/** Publishes an event to the subscription 5, and returns the sorted names of the handlers that have got it. */
async function receivers(service, peer, got) {
  peer.send(EVENT, 5, 1, {});
  await Promise.all([service.call('com.p', [], { timeout: null }), peer.answer('com.p')]); // also fails at an UNSUBSCRIBE
  await setImmediate();
  return got.splice(0).sort();
}

function simulateBrowser(t) {
  const storage = browser.createStorage();
  t.mock.method(scopes, 'run', storage.run);
  t.mock.method(scopes, 'getStore', storage.getStore);
}

for (const where of ['Node.js', 'a browser']) {
  test(`in ${where}, a step replaces only the subscriptions of its earlier runs, also after an await`, async (t) => {
    if (where === 'a browser') simulateBrowser(t);
    const { service, join } = await setUp(t);
    const got = [];
    const ends = [];
    let session = 0;
    const subscribe = (name, through = service) => ends.push(through.subscribe('com.t', () => got.push(name)));
    service.subscribe('com.t', () => got.push('outside'));
    service.onSession(async (setup) => {
      subscribe(`a${session}`);
      await setImmediate();
      subscribe(`b${session}`, where === 'a browser' ? setup : service);
    });
    service.onSession(() => subscribe(`c${session}`));
    for (session = 1; session <= 3; session++) {
      const peer = await join();
      await peer.acceptSubscription(5);
      await until(() => ends.length === 3 * session);
      const want = [`a${session}`, `b${session}`, `c${session}`, 'outside'];
      assert.deepEqual(await receivers(service, peer, got), want);
      for (const end of ends.slice(0, -3)) end(); // those of replaced handlers do nothing
      assert.deepEqual(await receivers(service, peer, got), want);
      if (session === 3) {
        ends.at(-1)();
        assert.deepEqual(await receivers(service, peer, got), ['a3', 'c3', 'outside']);
      }
      peer.socket.terminate();
    }
  });
}

for (const kind of ['different', 'equal']) {
  test(`in a browser, parts of a page that subscribe while a step waits keep their ${kind} handlers`, async (t) => {
    simulateBrowser(t);
    const { service, join } = await setUp(t);
    const got = [];
    const parts = kind === 'equal'
      ? ['header', 'chart'].map((name) => () => got.push(name))
      : [() => got.push('header'), () => got.push('chart')];
    let finishStep;
    service.subscribe('com.t', () => {}); // keeps the topic subscribed
    service.onSession(() => new Promise((resolve) => (finishStep = resolve)));
    for (const [i, part] of parts.entries()) {
      finishStep = undefined;
      const peer = await join();
      await peer.acceptSubscription(5);
      await until(() => finishStep);
      service.subscribe('com.t', part);
      finishStep();
      assert.deepEqual(await receivers(service, peer, got), i === 0 ? ['header'] : ['chart', 'header']);
      peer.socket.terminate();
    }
  });
}

test('in a browser, the setup replaces a registration after an await', async (t) => {
  simulateBrowser(t);
  const { service, join } = await setUp(t);
  const handlers = [() => 'user', () => 'admin'];
  let registered = 0;
  service.onSession(async (setup) => {
    await setImmediate();
    setup.register('com.role', handlers[registered]);
    registered++;
  });
  for (const session of [1, 2]) {
    const peer = await join();
    await peer.acceptRegistration(7);
    await until(() => registered === session);
    peer.socket.terminate();
  }
});

test('only the setup replaces handlers after its step has returned', async (t) => {
  const { service, join } = await setUp(t);
  const got = [];
  let runs = 0;
  let subscribed = 0;
  service.subscribe('com.t', () => {}); // keeps the topic subscribed
  service.onSession(({ subscribe }) => {
    const run = ++runs;
    void setImmediate().then(() => {
      subscribe('com.t', () => got.push(`setup ${run}`));
      service.subscribe('com.t', () => got.push(`service ${run}`));
      subscribed++;
    });
  });
  let peer;
  for (const session of [1, 2]) {
    peer?.socket.terminate();
    peer = await join();
    await peer.acceptSubscription(5);
    await until(() => subscribed === session);
  }
  assert.deepEqual(await receivers(service, peer, got), ['service 1', 'service 2', 'setup 2']);
});

test('a step without a required parameter gets no setup', async (t) => {
  const { service, join } = await setUp(t);
  const got = [];
  service.onSession((page = 1) => got.push(page));
  await join();
  await until(() => got.length > 0);
  assert.deepEqual(got, [1]);
});

test('the new handler takes over the queue and the position', async (t) => {
  const { service, join } = await setUp(t);
  const got = [];
  let runs = 0;
  service.onSession(() => {
    const run = ++runs;
    service.subscribe('com.t', async ([name]) => {
      got.push(`${name} in ${run}`);
      await until(() => runs > 1);
    }, { resume: `saved ${run}` });
  });
  let peer = await join();
  await peer.acceptSubscription(5, [{ _position: '1' }, 'a'], [{ _position: '2' }, 'b']);
  await until(() => got.length === 1);
  for (const session of [2, 3]) {
    peer.socket.terminate();
    peer = await join();
    assert.equal((await peer.acceptSubscription(5))._position, '2');
    await until(() => runs === session && got.length === 2);
  }
  assert.deepEqual(got, ['a in 1', 'b in 2']);
});

test('the retry of a failed step replaces its subscription', async (t) => {
  const { service, join } = await setUp(t);
  const got = [];
  let runs = 0;
  service.onSession(() => {
    const run = ++runs;
    service.subscribe('com.t', () => got.push(run));
    if (run === 1) throw new Error('not yet');
  });
  const peer = await join();
  await peer.acceptSubscription(5);
  await until(() => runs === 2);
  assert.deepEqual(await receivers(service, peer, got), [2]);
});

test('a run that a later one has overtaken adds no handler', async (t) => {
  const { service, join } = await setUp(t);
  const got = [];
  let runs = 0;
  let finished = 0;
  service.onSession(async () => {
    const run = ++runs;
    if (run === 1) await until(() => finished > 0);
    service.subscribe('com.t', () => got.push(run));
    finished++;
  });
  let peer = await join();
  await until(() => runs === 1);
  peer.socket.terminate();
  peer = await join();
  await peer.acceptSubscription(5);
  await until(() => finished === 2);
  assert.deepEqual(await receivers(service, peer, got), [2]);
});

test('a step replaces its registration, and registers again only with other options', async (t) => {
  const { service, join, log } = await setUp(t);
  const registrations = [];
  service.onSession(async () => {
    await setImmediate();
    const run = registrations.length + 1;
    registrations.push(register(service, 'com.p', () => run, { concurrency: run < 3 ? 1 : 2 }));
  });
  for (const session of [1, 2, 3]) {
    const peer = await join();
    await peer.acceptRegistration(1);
    await until(() => registrations.length === session || log.join().includes('failed'));
    registrations.at(-2)?.unregister();
    if (session === 3) {
      peer.send(UNREGISTERED, (await peer.expect(UNREGISTER))[1]);
      await until(() => peer.inbox.length > 0);
      assert.deepEqual([peer.inbox[0][0], peer.inbox[0][2].concurrency], [REGISTER, 2]);
      await peer.acceptRegistration(1);
    }
    await registrations.at(-1).ready();
    peer.send(INVOCATION, 1, 1, {});
    assert.deepEqual((await peer.expect(YIELD))[3], [session]);
    peer.socket.terminate();
  }
  assert.throws(() => register(service, 'com.p', () => {}), /already has a handler/);
});
