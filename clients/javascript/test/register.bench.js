// Measures the CPU time and memory that the function register costs, and fails if either grows more than it should.
// Run it with: node clients/javascript/test/register.bench.js
'use strict';
const assert = require('node:assert/strict');
const { fork } = require('node:child_process');
const { once } = require('node:events');
const { WebSocketServer } = require('ws');
const { Service, register } = require('..');
const { GOODBYE, HELLO, PUBLISH, PUBLISHED, REGISTER, REGISTERED, UNREGISTER, UNREGISTERED, WELCOME } = require('./router');

const ROUNDS = 3;
const MAX_RATIO = 12;
const CHANGES = 100_000;
// The heap varies a little by itself. A leak of a single pointer for each procedure would be larger.
const MAX_GROWTH = 4 * CHANGES;

/** Accepts each request. It runs in a child process, so that its cost is not measured. */
function runRouter() {
  const server = new WebSocketServer({ host: '127.0.0.1', port: 0 }, () => process.send(server.address().port));
  process.on('disconnect', () => process.exit());
  server.on('connection', (socket) => socket.on('message', (data) => {
    const [type, request] = JSON.parse(data);
    const answers = {
      [HELLO]: [WELCOME, 1, { roles: { dealer: {}, broker: {} } }],
      [REGISTER]: [REGISTERED, request, request],
      [UNREGISTER]: [UNREGISTERED, request],
      [PUBLISH]: [PUBLISHED, request, request],
      [GOODBYE]: [GOODBYE, {}, 'wamp.close.goodbye_and_out'],
    };
    socket.send(JSON.stringify(answers[type]));
  }));
}

let devices = 0;

/** Adds procedures with new URIs, removes them, and waits until the router has confirmed that. */
async function addAndRemove(service, count) {
  const registrations = Array.from({ length: count }, () => register(service, `com.device.${devices++}.read`, () => 21));
  await Promise.all(registrations.map((registration) => registration.ready()));
  for (const registration of registrations) registration.unregister();
  await service.publish('com.done');
}

/** Returns the CPU time of addAndRemove in milliseconds. */
async function cpuTime(service, count) {
  const before = process.cpuUsage();
  await addAndRemove(service, count);
  const { user, system } = process.cpuUsage(before);
  return (user + system) / 1000;
}

/** Returns the bytes by which the heap grows during a number of additions and removals. */
async function heapGrowth(service, count) {
  function heapSize() {
    globalThis.gc();
    return process.memoryUsage().heapUsed;
  }
  for (let done = 0; done < 10_000; done += 500) await addAndRemove(service, 500); // compiled code is on the heap too
  const before = heapSize();
  for (let done = 0; done < count; done += 500) await addAndRemove(service, 500);
  return heapSize() - before;
}

/** Takes one measurement, and sends it to the parent process. */
async function runProgram(measure, port, count) {
  const service = new Service({ address: `ws://127.0.0.1:${port}`, silenceTimeout: 60_000, logger: { ...console, info() {} } });
  service.start();
  await service.ready();
  process.send(await measure(service, Number(count)));
  await service.stop();
}

/** Runs a measurement in a new process, so that it pays for no garbage of an earlier one. */
async function inNewProcess(name, port, count) {
  const [result] = await once(fork(__filename, [name, port, count], { execArgv: ['--expose-gc'] }), 'message');
  return result;
}

async function main() {
  const router = fork(__filename, ['router']);
  const [port] = await once(router, 'message');
  const medians = [];
  // The compiler's work is a large part of the first time, and could hide quadratic growth. It cannot in the last step.
  for (const count of [500, 5000, 50_000]) {
    const times = [];
    for (let i = 0; i < ROUNDS; i++) times.push(await inNewProcess('cpuTime', port, count));
    medians.push(times.sort((a, b) => a - b)[ROUNDS >> 1]);
    console.log(`${count} procedures: ${medians.at(-1).toFixed(0)} ms of CPU time`);
  }
  const growth = await inNewProcess('heapGrowth', port, CHANGES);
  console.log(`${CHANGES} additions and removals: the heap has grown by ${growth} bytes`);
  router.disconnect();
  for (const i of [1, 2]) assert.ok(medians[i] <= MAX_RATIO * medians[i - 1], `the CPU time grows more than ${MAX_RATIO} times`);
  assert.ok(growth <= MAX_GROWTH, `the heap grows by more than ${MAX_GROWTH} bytes`);
}

const [role, ...parameters] = process.argv.slice(2);
if (role === 'router') runRouter();
else if (role) void runProgram({ cpuTime, heapGrowth }[role], ...parameters);
else void main();
