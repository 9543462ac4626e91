'use strict';
const assert = require('node:assert/strict');
const { once } = require('node:events');
const { test } = require('node:test');
const { setImmediate: settle } = require('node:timers/promises');
const { Service } = require('..');
const { TestClient } = require('../testing');

function setUp() {
  const service = new Service();
  const steps = [];
  const database = { isDown: false };
  service.whileActive(async function* () {
    steps.push(`load ${service.term}`);
    if (database.isDown) throw new Error('database is down');
    try {
      yield;
      steps.push(`save ${service.term}`);
    } finally {
      steps.push('finally');
    }
  });
  service.procedure('com.billing.charge', () => void steps.push(`call ${service.term}`));
  return { service, steps, database };
}

test('calls run between load and save', async () => {
  const { service, steps } = setUp();
  const client = new TestClient(service);
  await client.call('com.billing.charge');
  await client.close();
  assert.deepEqual(steps, ['load 1', 'call 1', 'save 1', 'finally']);
});

test('a lost place runs only finally, and a failed load is thrown', async () => {
  const { service, steps, database } = setUp();
  const client = new TestClient(service);
  await client.takeOver({ term: 7 });
  await client.losePlace();
  database.isDown = true;
  await assert.rejects(client.takeOver({ term: 9 }), /database is down/);
  assert.equal(service.active, false);
  await client.close();
  assert.deepEqual(steps, ['load 7', 'finally', 'load 9']);
});

test('calls carry the term of startJobs, and finishSignal ends a job that has not lost its lease', async () => {
  const { service, steps } = setUp();
  service.job(async (lease) => {
    await once(lease.finishSignal, 'abort');
    steps.push(`lost ${lease.signal.aborted}`);
  });
  const client = new TestClient(service);
  client.startJobs({ term: 7 });
  await client.call('com.billing.charge');
  await client.close();
  assert.deepEqual(steps, ['load 7', 'call 7', 'lost false', 'save 7', 'finally']);
});

for (const realistic of [false, true]) {
  test(`a change of active and the save follow the events that were delivered before (realistic: ${realistic})`, async () => {
    const { service, steps } = setUp();
    service.subscribe('com.orders', async () => {
      await settle();
      steps.push(`event, active ${service.active}`);
    });
    const client = new TestClient(service, { realistic });
    await client.takeOver();
    const delivered = [client.deliver('com.orders')];
    client.active = false;
    delivered.push(client.deliver('com.orders'));
    client.active = true;
    delivered.push(client.deliver('com.orders'));
    await Promise.all([client.handOver(), ...delivered]);
    await client.close();
    assert.deepEqual(steps, ['load 1', 'event, active true', 'event, active false', 'event, active true', 'save 1', 'finally']);
  });
}
