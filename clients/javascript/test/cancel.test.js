'use strict';
const assert = require('node:assert/strict');
const { getEventListeners, once } = require('node:events');
const { Readable } = require('node:stream');
const { test } = require('node:test');
const { CALL, CANCEL, ERROR, INTERRUPT, INVOCATION, RESULT, setUp, until } = require('./router');

test("a handler's signal cancels its nested call", async (t) => {
  const { service, join, log } = await setUp(t);
  service.procedure('com.p', (args, kwargs, { signal }) => service.call('com.q', [], { signal, idempotent: true }));
  const peer = await join();
  await peer.acceptRegistration();
  peer.send(INVOCATION, 1, 1, {});
  const [, nested] = await peer.expect(CALL);
  peer.send(INTERRUPT, 1, {});
  assert.equal((await peer.expect(CANCEL))[1], nested);
  assert.equal((await peer.expect(ERROR))[4], 'wamp.error.canceled');
  assert.doesNotMatch(log.join(), /failed/);
});

test("a handler's signal works through a Proxy and a derived object", async (t) => {
  const { service, join } = await setUp(t);
  const signals = [];
  service.procedure('com.p', (args, kwargs, invocation) => {
    signals.push(Object.create(invocation).signal, new Proxy(invocation, {}).signal);
    return once(invocation.signal, 'abort');
  });
  const peer = await join();
  await peer.acceptRegistration();
  peer.send(INVOCATION, 1, 1, {});
  await until(() => signals.length > 0);
  peer.send(INTERRUPT, 1, {});
  await until(() => signals.every((signal) => signal.aborted));
});

test('a signal ends a call that is not sent yet, and keeps no listener', async (t) => {
  const { service, join, welcome } = await setUp(t);
  const peer = await join();
  await service.ready();
  await assert.rejects(service.call('com.p', [], { signal: AbortSignal.abort('early') }), (reason) => reason === 'early');
  peer.socket.terminate();
  await until(() => !service.session);
  const controller = new AbortController();
  const call = service.call('com.p', [], { signal: controller.signal, timeout: 600_000 });
  controller.abort();
  await assert.rejects(call, { name: 'AbortError' });
  assert.deepEqual(getEventListeners(controller.signal, 'abort'), []);
  const next = await welcome();
  service.call('com.q').catch(() => {});
  await next.expect(CALL, 'com.q');
});

test('an idle stream ends with its signal, and with its reader', async (t) => {
  const { service, join } = await setUp(t);
  const peer = await join();
  const controller = new AbortController();
  const pending = service.stream('com.p', [], { signal: controller.signal }).next();
  await peer.expect(CALL);
  controller.abort();
  await assert.rejects(pending, { name: 'AbortError' });
  await peer.expect(CANCEL);

  const body = Readable.from(service.stream('com.p'));
  const first = once(body, 'data');
  peer.send(RESULT, (await peer.expect(CALL))[1], { progress: true }, [1]);
  await first;
  body.destroy();
  await peer.expect(CANCEL);
});

test('a handler learns of the end of its session, even if it reads its signal late', async (t) => {
  const { service, join } = await setUp(t);
  let open;
  service.procedure('com.p', async (args, kwargs, invocation) => {
    open = invocation;
    await until(() => !service.session);
  });
  const peer = await join();
  await peer.acceptRegistration();
  peer.send(INVOCATION, 1, 1, {});
  await until(() => open);
  peer.socket.terminate();
  await until(() => !service.session);
  assert.ok(open.signal.aborted);
});
