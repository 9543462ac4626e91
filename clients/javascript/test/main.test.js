// Tests the exit status and the log of scripts whose main function fails after the service has stopped.
'use strict';
const assert = require('node:assert/strict');
const { test } = require('node:test');
const { CALL, ERROR, GOODBYE, runCode, setUp } = require('./router');

/** Runs a script whose main does some work, and then stops the service and closes something else. */
function runScript(address, work, cleanup = 'await sleep(20)') {
  return runCode(address, `
    service.run(async () => {
      try {
        ${work};
      } finally {
        await service.stop();
        ${cleanup};
      }
    });`);
}

const wrapped = 'service.publish("com.t").catch((cause) => { throw new Error("not sent", { cause }); })';
const signaled = 'process.kill(process.pid); while (!service.stopping) await sleep(1)';

for (const [name, work, status, logged] of [
  ['a call that found no router before the stop', 'await service.call("com.p", [], { timeout: 1 })', 1, /ERROR .*not_connected/],
  ['an error before the stop', 'throw new Error("no disk")', 1, /ERROR .*no disk/],
  ['an error after a signal', `${signaled}; throw new Error("no disk")`, 1, /ERROR .*no disk/],
  ['a return after a signal', signaled, 0],
  ['an abort', 'await sleep(1, null, { signal: AbortSignal.abort() })', 0, /WARNING .*AbortError/],
  ['a call that the stop has ended', 'service.stop({ timeout: 0 }); await service.call("com.p")', 0],
  ['a publication that the stop has ended', `service.stop({ timeout: 0 }); await ${wrapped}`, 0],
  ['a call after the stop', 'await service.stop(); await service.call("com.p")', 0],
]) {
  test(`${name} gives the exit status ${status}`, async (t) => {
    const { address } = await setUp(t);
    const outcome = await runScript(address, work);
    assert.equal(outcome.status, status, outcome.log);
    if (logged) assert.match(outcome.log, logged);
    else assert.doesNotMatch(outcome.log, /main/);
  });
}

for (const [name, main, signal, want] of [
  ['awaits a call', 'for (;;) await service.call("com.p")', 'SIGTERM', 143],
  ['never ends', 'await new Promise(() => {})', 'SIGINT', 130],
]) {
  test(`a main function that ${name} at ${signal} gives the exit status ${want}`, async (t) => {
    const { address } = await setUp(t);
    const { status, log } = await runCode(address, `service.run(async () => { process.kill(process.pid, '${signal}'); ${main} });`);
    assert.equal(status, want, log);
    assert.match(log, new RegExp(`main was interrupted by ${signal}`));
  });
}

test('a main function that reads stopping gives the exit status 0, even if it never returns', async (t) => {
  const { address } = await setUp(t);
  const { status, log } = await runCode(address, `service.run(async () => {
    await sleep(1);
    while (!service.stopping) await new Promise(() => process.kill(process.pid));
  });`);
  assert.equal(status, 0, log);
  assert.doesNotMatch(log, /interrupted/);
});

test('any error fails a script that ends with the stop', async (t) => {
  const { address } = await setUp(t);
  const { status, log } = await runScript(address, 'throw new Error("no disk")', '');
  assert.equal(status, 1);
  assert.match(log, /no disk/);
});

test('a main that fails after run has returned gives the exit status 1', async (t) => {
  const { address } = await setUp(t);
  const { status, log } = await runCode(address, `
    const input = new (require('node:stream').PassThrough)();
    setTimeout(() => service.stop(), 1);
    service.run(async () => {
      for await (const line of input) await service.publish('com.t', [line]);
    }).then(() => input.destroy());`);
  assert.equal(status, 1, log);
  assert.match(log, /Premature close/);
});

test('the error of a callee fails the script, also during the stop', async (t) => {
  const { address, welcome } = await setUp(t);
  const running = runScript(address, 'await service.ready(); service.stop(); await service.call("com.p", [], { timeout: null })');
  const peer = await welcome();
  peer.send(ERROR, CALL, (await peer.expect(CALL))[1], {}, 'com.error.disk_full');
  await peer.expect(GOODBYE);
  peer.socket.terminate();
  const { status, log } = await running;
  assert.equal(status, 1);
  assert.match(log, /com\.error\.disk_full/);
});

test('after a signal, the time until the exit begins when the last run has ended', async (t) => {
  const { address } = await setUp(t);
  const { status, log } = await runCode(address, `
    const { run } = require('..');
    const { timers } = require('node:test').mock;
    void sleep(60_000); // keeps the process alive
    timers.enable({ apis: ['setTimeout'] });
    const idle = run([{ start() {}, async stop() {} }]);
    const busy = run([{ start() {}, stop: () => idle.then(() => timers.tick(5000)) }]);
    busy.then(() => {
      console.error('both have ended');
      timers.tick(5000);
      process.exit(9);
    });
    process.kill(process.pid);`);
  assert.match(log, /both have ended/);
  assert.equal(status, 0, log);
});
