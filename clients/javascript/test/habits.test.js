// Tests programs that ignore results, rely on the order of their requests, block, or have a slow link.
'use strict';
const assert = require('node:assert/strict');
const { once } = require('node:events');
const { createServer } = require('node:http');
const { Socket, connect, getDefaultAutoSelectFamilyAttemptTimeout } = require('node:net');
const { test } = require('node:test');
const { register } = require('..');
const {
  CALL, ERROR, EVENT, INVOCATION, PUBLISH, PUBLISHED, REGISTER, RESULT, SUBSCRIBE, SUBSCRIBED, UNREGISTER, YIELD, runCode, setUp,
  until,
} = require('./router');

const publishThrice = 'for (let i = 0; i < 3; i++) service.publish("com.t");';

for (const [state, code, cause] of [
  ['before the start', publishThrice, 'the Service is not started'],
  ['without a router', `service.start(); ${publishThrice} service.stop({ timeout: 0 });`, 'wamp.error.not_connected'],
  ['after a signal', `service.run().then(() => { ${publishThrice} }); process.kill(process.pid);`, 'wamp.error.not_connected'],
]) {
  test(`ignored publications ${state} are logged once, and fail the process only at its end`, async (t) => {
    const { address } = await setUp(t);
    const { status, log } = await runCode(address, `${code} process.on('beforeExit', () => console.error('not crashed'));`);
    assert.equal(status, 1, log);
    assert.match(log, /not crashed/);
    assert.equal(log.split(`WARNING cannot publish to com.t: ${cause}`).length, 2, log);
  });
}

for (const [stop, code, want] of [['stop', 'service.stop()', true], ['signal', 'process.kill(process.pid)', false]]) {
  test(`an ignored publication 5 s after a ${stop} ${want ? 'ends' : 'does not end'} the process`, async (t) => {
    const { address } = await setUp(t);
    const { log } = await runCode(address, `
      process.on('beforeExit', () => console.error('not crashed'));
      service.run().then(async () => {
        const stoppedAt = performance.now();
        performance.now = () => stoppedAt;
        service.publish('com.early');
        await service.publish('com.early').catch(() => sleep(1));
        console.error('cleaned up');
        performance.now = () => stoppedAt + 5000;
        service.publish('com.late');
      });
      ${code};`);
    assert.match(log, /cleaned up/);
    assert.equal(!log.includes('not crashed'), want, log);
  });
}

test('an ignored ready does not end the process at a removal or stop', async (t) => {
  const { address } = await setUp(t);
  const { status, log } = await runCode(address, `
    const [removed, kept] = ['com.a', 'com.b'].map((uri) => require('..').register(service, uri, () => {}));
    removed.ready();
    kept.ready();
    removed.unregister();
    service.run(() => {});`);
  assert.equal(status, 0, log);
});

for (const [cause, code, want] of [
  ['a signal', 'process.kill(process.pid)', 143], ['a stop', 'service.stop()', 0], ['a removal', 'registration.unregister()', 1],
]) {
  test(`a main function that awaits ready at ${cause} gives the status ${want}`, async (t) => {
    const { address } = await setUp(t);
    const { status, log } = await runCode(address, `service.run(async () => {
      const registration = require('..').register(service, 'com.p', () => {});
      setImmediate(() => ${code});
      await registration.ready();
    });`);
    assert.equal(status, want, log);
  });
}

for (const [name, code, want] of [
  ['a script that ignores it', 'service.run(() => { service.publish("com.t"); return lost; })', 1],
  ['a script that catches it', 'service.run(async () => { try { await service.publish("com.t"); } catch {} })', 0],
  ['a late handler', 'service.run(() => { const p = service.publish("com.t"); return lost.then(() => p.catch(String)); })', 0],
  ['a service that ignores it', 'service.run(); service.publish("com.t"); lost.then(() => process.kill(process.pid))', 0],
  ['a script without run', 'service.start(); service.publish("com.t"); lost.then(() => service.stop())', 1],
  ['a server without run', `process.once('SIGTERM', () => service.stop());
    service.start(); service.publish("com.t"); lost.then(() => process.kill(process.pid))`, 0],
]) {
  test(`a publication that is lost with its session gives the status ${want} to ${name}`, async (t) => {
    const { address, welcome } = await setUp(t);
    const running = runCode(address, `
      const lost = service.ready().then(() => new Promise((resolve) => service.onState(resolve))).then(() => sleep(1));
      ${code};`);
    const peer = await welcome();
    await peer.expect(PUBLISH);
    peer.socket.terminate();
    const { status, log } = await running;
    assert.equal(status, want, log);
    assert.match(log, /cannot publish to com.t: wamp.error.session_lost/);
  });
}

for (const [options, want] of [['{}', 1], ['{ onGap() {} }', 0]]) {
  test(`events that a full queue drops give the status ${want} to a service that subscribes with ${options}`, async (t) => {
    const { address, welcome } = await setUp(t);
    const running = runCode(address, `
      let proceed;
      const full = new Promise((resolve) => (proceed = resolve));
      function warn(line) {
        console.error(line);
        if (line.startsWith('dropping events')) proceed();
      }
      const slow = new (require('..').Service)({ address: '${address}', maxBacklog: 3000, logger: { info() {}, warn, error: warn } });
      slow.subscribe('com.t', () => full, ${options});
      slow.run();
      full.then(() => slow.stop({ timeout: 0 }));`);
    const peer = await welcome();
    peer.send(SUBSCRIBED, (await peer.expect(SUBSCRIBE))[1], 5);
    for (let i = 1; i <= 10; i++) peer.send(EVENT, 5, i, {}, ['x'.repeat(1000)]);
    const { status, log } = await running;
    assert.equal(status, want, log);
  });
}

test('a script that ignores a publication which cannot be encoded has the status 1', async (t) => {
  const { address } = await setUp(t);
  const { status, log } = await runCode(address, 'service.run(() => void service.publish("com.t", [NaN]));');
  assert.equal(status, 1, log);
});

test("a router's refusal of an ignored publication ends the process", async (t) => {
  const { address, welcome } = await setUp(t);
  const running = runCode(address, 'service.start(); service.publish("com.t");');
  const peer = await welcome();
  peer.send(ERROR, PUBLISH, (await peer.expect(PUBLISH))[1], {}, 'wamp.error.not_authorized');
  const { status, log } = await running;
  assert.equal(status, 1);
  assert.match(log, /wamp.error.not_authorized/);
});

for (const [moment, stop, after] of [['the stop', 'await repeat();', ''], ['the clean-up after a quick stop', '', 'await repeat();']]) {
  for (const [elapsed, want] of [[199, 0], [200, 'SIGINT']]) {
    test(`a second signal after ${elapsed} ms, during ${moment}, gives the status ${want}`, async (t) => {
      const { address } = await setUp(t);
      const { status, log } = await runCode(address, `
        const { timers } = require('node:test').mock;
        const alive = setInterval(() => {}, 1000);
        timers.enable({ apis: ['setTimeout'] });
        async function repeat() {
          timers.tick(${elapsed});
          process.kill(process.pid, 'SIGINT');
          await new Promise(setImmediate);
        }
        require('..').run([{ start() {}, async stop() { ${stop} } }]).then(async () => {
          ${after}
          clearInterval(alive);
        });
        process.kill(process.pid, 'SIGINT');`);
      assert.equal(status, want, log);
    });
  }
}

test('SUBSCRIBE precedes calls and publications at the start, in a session, and after a reconnect', async (t) => {
  const { service, welcome } = await setUp(t);
  async function subscribeAndSend(topic, connected, earlier = 0) {
    service.subscribe(topic, () => {});
    const requests = [service.call('com.p', [], { timeout: null }), service.publish('com.other')];
    const peer = await connected();
    for (let i = 0; i < earlier; i++) await peer.expect(SUBSCRIBE);
    await peer.expect(SUBSCRIBE, topic);
    peer.send(RESULT, (await peer.expect(CALL))[1], {});
    peer.send(PUBLISHED, (await peer.expect(PUBLISH))[1], 1);
    await Promise.all(requests);
    return peer;
  }
  service.start();
  const first = await subscribeAndSend('com.a', welcome);
  await subscribeAndSend('com.b', () => first);
  first.socket.terminate();
  await until(() => !service.session);
  await subscribeAndSend('com.c', welcome, 2);
});

test('SUBSCRIBE precedes a call that waits for a move, if the move fails', async (t) => {
  const { service, join, welcome } = await setUp(t);
  service.procedure('com.unanswered', () => {});
  const peer = await join();
  await peer.expect(REGISTER);
  peer.send(EVENT, 2 ** 53, 1, { topic: 'wamp.session.on_stop' });
  await welcome();
  await peer.answer('wamp.session.prepare_move');
  const move = await peer.expect(CALL, 'wamp.session.move');
  service.subscribe('com.t', () => {});
  service.call('com.p').catch(() => {});
  peer.send(ERROR, CALL, move[1], {}, 'wamp.error.canceled');
  await peer.expect(SUBSCRIBE, 'com.t');
  await peer.expect(CALL, 'com.p');
});

test('a slow stop names the calls and streams that it waits for', async (t) => {
  const { service, join, log } = await setUp(t);
  const peer = await join();
  const item = service.stream('com.feed').next();
  const result = service.call('com.slow', [], { timeout: null });
  const [, feed] = await peer.expect(CALL);
  const [, slow] = await peer.expect(CALL);
  const setInterval = t.mock.method(globalThis, 'setInterval');
  const clearInterval = t.mock.method(globalThis, 'clearInterval');
  void service.stop();
  await new Promise(setImmediate);
  const { arguments: [check], result: timer } = setInterval.mock.calls.find((call) => call.arguments[1] === 5000);
  check();
  peer.send(RESULT, slow, {});
  await result;
  check();
  assert.ok(clearInterval.mock.calls.every((call) => call.arguments[0] !== timer), 'the checks have ended');
  peer.send(RESULT, feed, {});
  await item;
  assert.deepEqual(log.filter((line) => line.startsWith('still')), [
    "still stopping: waiting for the program's own calls and streams: com.feed, com.slow",
    "still stopping: waiting for the program's own calls and streams: com.feed",
  ]);
});

test('a stopping service logs the subscriptions and procedures that come too late', async (t) => {
  const { service, join, log } = await setUp(t);
  service.procedure('com.p', () => {});
  const peer = await join();
  await peer.acceptRegistration(1);
  await service.ready();
  void service.stop();
  await peer.expect(UNREGISTER);
  service.subscribe('com.late', () => {});
  register(service, 'com.added', () => {});
  peer.send(INVOCATION, 1, 1, {});
  await peer.expect(YIELD);
  assert.deepEqual(log.filter((line) => line.endsWith('the service is stopping')), [
    'not subscribing to com.late: the service is stopping',
    'not registering com.added: the service is stopping',
  ]);
});

test('the pings that arrive while a handler blocks do not end the connection', async (t) => {
  const { service, join } = await setUp(t);
  const peer = await join();
  await service.ready();
  let pongs = 0;
  peer.socket.on('pong', () => pongs++);
  // The service runs in this process, so it reads these pings together.
  for (let i = 0; i < 200; i++) peer.socket.ping();
  await until(() => pongs === 200 || service.state !== 'ready');
  assert.equal(service.state, 'ready');
});

/**
 * Simulates a host with several IP addresses, of which one answers after a round trip that Node.js does not wait for by default. It returns
 * the timeout for an address in each attempt.
 */
function slowDownLink(t, port, codes = ['ENETUNREACH', 'ETIMEDOUT', 'ENETUNREACH']) {
  const standard = getDefaultAutoSelectFamilyAttemptTimeout();
  const timeouts = [];
  const original = Socket.prototype.connect;
  t.mock.method(Socket.prototype, 'connect', function (...args) {
    const [options] = args.flat();
    if (Number(options.port) !== port) return original.apply(this, args);
    timeouts.push((options.autoSelectFamilyAttemptTimeout ?? standard) / standard);
    if (timeouts.at(-1) > 2) return original.apply(this, args);
    const errors = codes.map((code) => Object.assign(new Error(code), { code }));
    this.connecting = true;
    setImmediate(() => this.destroy(Object.assign(new AggregateError(errors), { code: errors[0].code })));
    return this;
  });
  return timeouts;
}

test('the wait for each IP address begins with the default, and grows until a slow link connects', async (t) => {
  const { service, address, welcome } = await setUp(t);
  const timeouts = slowDownLink(t, Number(new URL(address).port));
  service.start();
  await until(() => timeouts.length >= 3);
  assert.deepEqual(timeouts.map((factor) => factor.toFixed(2)), ['1.00', '1.50', '2.25']);
  await welcome();
  await service.ready();
});

test('the wait for a dead IP address does not grow while another one refuses connections', async (t) => {
  const { service, address } = await setUp(t);
  const timeouts = slowDownLink(t, Number(new URL(address).port), ['ETIMEDOUT', 'ECONNREFUSED']);
  service.start();
  await until(() => timeouts.length >= 3);
  assert.deepEqual(timeouts.slice(0, 3), [1, 1, 1]);
});

test('the wait for each IP address does not grow while a longer attempt may get past dead ones', async (t) => {
  const { service } = await setUp(t, { redialAfter: 10 });
  const timeouts = [];
  t.mock.method(Socket.prototype, 'connect', function (...args) {
    timeouts.push(args.flat()[0].autoSelectFamilyAttemptTimeout);
    this.connecting = true;
    return this;
  });
  service.start();
  await until(() => timeouts.length >= 3);
  assert.deepEqual(timeouts.slice(0, 3), [undefined, undefined, undefined]);
});

test('a slow link to a forward proxy connects', async (t) => {
  const proxy = createServer().listen(0, '127.0.0.1');
  t.after(() => proxy.close());
  await once(proxy, 'listening');
  proxy.on('connect', ({ url }, client) => {
    const router = connect(Number(url.split(':')[1]), '127.0.0.1');
    client.write('HTTP/1.1 200 OK\r\n\r\n');
    client.on('error', () => {}).pipe(router).on('error', () => {}).pipe(client);
  });
  const { service, welcome } = await setUp(t, { proxy: `http://127.0.0.1:${proxy.address().port}` });
  const timeouts = slowDownLink(t, proxy.address().port);
  service.start();
  await until(() => timeouts.length >= 3);
  assert.ok(timeouts[2] > 2, `${timeouts}`);
  await welcome();
  await service.ready();
});
