// The worker for Node.js. The type task in compare.go describes its argument, input and output.
'use strict';
const assert = require('node:assert/strict');
const { readFileSync } = require('node:fs');
const { createInterface } = require('node:readline');

const task = JSON.parse(process.argv[2]);
const { name, kind, inFlight } = task;
const content = readFileSync(task.file);
const value = task.bytes ? content : JSON.parse(content.toString());

async function connectWamp(onEvent) {
  const { Service } = require(`${task.source}/clients/javascript`);
  const sender = new Service();
  const receiver = new Service();
  receiver.procedure(name, (args) => args[0]);
  receiver.procedure(`${name}.keywords`, (_, kwargs) => kwargs.value);
  receiver.procedure(`${name}.stream`, async function* items([count]) {
    for (let i = 0; i < count; i++) yield value;
  });
  receiver.subscribe(name, (args) => onEvent(args[0]));
  for (const service of [sender, receiver]) {
    service.start();
    await service.ready();
  }
  return {
    call: () => sender.call(name, [value]),
    callWithKeywords: () => sender.call(`${name}.keywords`, [], { kwargs: { value } }),
    publish: (count) => Promise.all(Array.from({ length: count }, () => sender.publish(name, [value]))),
    async stream(count, onItem) {
      for await (const item of sender.stream(`${name}.stream`, [count])) onItem(item);
    },
  };
}

async function connectNats(onEvent) {
  const { connect, createInbox } = require('@nats-io/transport-node');
  // With noAsyncTraces, a request creates no error object in advance.
  const options = { servers: task.address, noAsyncTraces: true, tls: task.caFile ? { caFile: task.caFile } : undefined };
  const sender = await connect(options);
  const receiver = await connect(options);
  // A Buffer converts text faster than the TextEncoder that the client would use for a string.
  const dump = task.bytes ? (bytes) => bytes : (data) => Buffer.from(JSON.stringify(data));
  const load = task.bytes ? (message) => message.data : (message) => message.json();
  const request = async (subject, data) => load(await sender.request(subject, dump(data), { timeout: 60_000 }));
  const serve = (subject, handler) => receiver.subscribe(subject, { queue: 'workers', callback: (_, message) => handler(message) });
  serve(`${name}.call`, (message) => message.respond(dump(load(message))));
  serve(`${name}.keywords`, (message) => message.respond(dump(load(message).value)));
  serve(`${name}.stream`, (message) => {
    for (let i = load(message); i > 0; i--) message.respond(dump(value));
  });
  receiver.subscribe(name, { callback: (_, message) => onEvent(load(message)) });
  await receiver.flush();
  return {
    call: () => request(`${name}.call`, value),
    callWithKeywords: () => request(`${name}.keywords`, { value }),
    publish(count) {
      for (let i = 0; i < count; i++) sender.publish(name, dump(value));
    },
    async stream(count, onItem) {
      const reply = createInbox();
      const items = sender.subscribe(reply, { max: count });
      sender.publish(`${name}.stream`, dump(count), { reply });
      for await (const item of items) onItem(load(item));
    },
  };
}

async function main() {
  let missing = 0;
  let onBurst;
  let latest;
  const pair = await (task.nats ? connectNats : connectWamp)((event) => {
    latest = event;
    if (--missing === 0) onBurst();
  });
  const call = kind === 'call with keywords' ? pair.callWithKeywords : pair.call;
  const echo = await call();
  assert.deepEqual(task.bytes ? Buffer.from(echo) : echo, value);

  async function callInLoop(count) {
    for (let i = 0; i < count; i++) await call();
  }

  async function publishBursts(count) {
    for (let i = 0; i < count; i++) {
      missing = inFlight;
      const arrived = new Promise((resolve) => {
        onBurst = resolve;
      });
      await pair.publish(inFlight);
      await arrived;
    }
    assert.deepEqual(latest, value);
  }

  async function readStream(count) {
    missing = count;
    await pair.stream(count, (item) => {
      latest = item;
      missing--;
    });
    assert.deepEqual([missing, latest], [0, value]);
  }

  for await (const line of createInterface({ input: process.stdin })) {
    const count = Number(line) / inFlight;
    if (kind === 'event') await publishBursts(count);
    else if (kind === 'stream item') await readStream(count);
    else await Promise.all(Array.from({ length: inFlight }, () => callInLoop(count)));
    console.log('done');
  }
  process.exit();
}

main();
