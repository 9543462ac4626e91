// This program prints the CPU time of a small call in microseconds. It runs both the caller and the callee. See ../cost_test.go.
'use strict';
const assert = require('node:assert/strict');
const autobahn = require('autobahn');
const { Service } = require('wamp-service');

const CALLS = 9600;
const [side, inFlight] = process.argv.slice(2);
const uri = `com.cost.${side}`;

/** @param {number[]} args */
const add = async ([a, b]) => a + b;

/** @param {{call(uri: string, args: number[]): PromiseLike<number>}} caller */
async function measure(caller) {
  let began;
  async function loop() {
    for (let i = 0; i < CALLS / Number(inFlight); i++) assert.equal(await caller.call(uri, [i, 1]), i + 1);
  }
  // The first round is a warm-up. Only the second is reported.
  for (let round = 0; round < 2; round++) {
    began = process.cpuUsage();
    await Promise.all(Array.from({ length: Number(inFlight) }, loop));
  }
  const { user, system } = process.cpuUsage(began);
  console.log((user + system) / CALLS);
}

async function withPackage() {
  const services = [new Service(), new Service()];
  const [callee, caller] = services;
  callee.procedure(uri, add);
  for (const service of services) service.start();
  await callee.ready();
  await measure(caller);
  await Promise.all(services.map((service) => service.stop()));
}

/** @returns {Promise<any>} */
function join() {
  const serializers = [new autobahn.serializer.JSONSerializer()];
  const connection = new autobahn.Connection({ url: process.env.WAMP_ADDRESS, realm: 'realm1', serializers });
  return new Promise((resolve) => {
    connection.onopen = resolve;
    connection.open();
  });
}

async function withAutobahn() {
  const callee = await join();
  const registration = await callee.register(uri, add);
  await measure(await join());
  await registration.unregister();
  process.exit();
}

(side === 'package' ? withPackage : withAutobahn)();
