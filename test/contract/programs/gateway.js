// This gateway adds and removes a procedure for each device. See ../devices_test.go.
'use strict';
const { createInterface } = require('node:readline');
const { setTimeout: sleep } = require('node:timers/promises');
const { ApplicationError, CallError, Service, register } = require('wamp-service');

const service = new Service();
/** @type {Map<string, ReturnType<typeof register>>} */
const devices = new Map();

/**
 * @param {string} event
 * @param {object} [fields]
 */
function emit(event, fields) {
  console.log(JSON.stringify({ event, ...fields }));
}

service.use(async ({ authid }, next) => {
  if (process.env.OWNER && authid !== process.env.OWNER) throw new ApplicationError('com.device.error.stranger');
  await next();
});

/**
 * @param {string} uri
 * @param {object} [options]
 */
function add(uri, options) {
  const registration = register(service, uri, async ([id, ms]) => {
    emit('executed', { id });
    await sleep(ms);
    return { instance: service.instance, uri };
  }, options);
  devices.set(uri, registration);
}

/** @param {string} uri */
function remove(uri) {
  devices.get(uri)?.unregister();
  devices.delete(uri);
}

/** @param {{uri: string, pause: number}[]} plan */
async function followPlan(plan) {
  for (const { uri, pause } of plan) {
    if (devices.has(uri)) remove(uri);
    else add(uri);
    if (pause) await sleep(pause);
  }
}

/** @param {Record<string, any>} command */
async function obey({ do: action, id, uri, args, kwargs }) {
  try {
    if (action === 'add') add(uri, kwargs);
    else if (action === 'ready') await devices.get(uri)?.ready();
    else if (action === 'remove') remove(uri);
    else await Promise.all(args.map(followPlan));
    emit('answer', { id });
  } catch (error) {
    emit('answer', { id, error: error instanceof CallError ? error.error : String(error) });
  }
}

async function main() {
  const running = service.run();
  await service.ready();
  emit('ready');
  createInterface({ input: process.stdin }).on('line', (line) => obey(JSON.parse(line)));
  await running;
  process.stdin.destroy();
}

main();
