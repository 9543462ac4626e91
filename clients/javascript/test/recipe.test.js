'use strict';
const assert = require('node:assert/strict');
const { test } = require('node:test');
const { Service } = require('..');
const { TestClient } = require('../testing');

const TOPIC = 'com.shop.news.placed';

/** A fake database that fails the first time that it gets the order o2. */
class Ledger {
  mails = [];
  #fence;
  #position;
  #failed = false;

  async position(term) {
    this.#fence = term;
    return this.#position;
  }

  async savePosition(term, position) {
    assert.equal(term, this.#fence, 'the position was not read in this term');
    this.#position = position;
  }

  async confirm(term, order, position) {
    if (order === 'o2' && !this.#failed) {
      this.#failed = true;
      throw new Error('the database restarts');
    }
    await this.savePosition(term, position);
    this.mails.push(order);
  }
}

/** The example job from docs/events.md. */
async function recipe(service, ledger, lease) {
  const placed = service.events('com.shop.news.placed', {
    resume: await ledger.position(lease.term),
    onPosition: (position) => ledger.savePosition(lease.term, position),
    onGap: () => console.warn('some orders may lack their mail'),
  });
  for await (const { args: [orderId], position } of placed) {
    if (typeof orderId === 'string') {
      await ledger.confirm(lease.term, orderId, position);
    } else {
      console.warn('skipped an invalid event');
      await ledger.savePosition(lease.term, position);
    }
  }
}

test('the recipe skips invalid events, and repeats those that failed', async (t) => {
  const warn = t.mock.method(console, 'warn', () => {});
  const ledger = new Ledger();
  const service = new Service();
  service.job((lease) => recipe(service, ledger, lease));
  const client = new TestClient(service);
  t.after(() => client.close());
  let jobs = client.startJobs();
  await jobs.reading(TOPIC);
  for (const args of [['o1'], [], [7], ['o2'], ['o3']]) await client.deliver(TOPIC, args);
  await assert.rejects(jobs.finish(), /restarts/);
  jobs = client.startJobs({ term: 2 });
  await jobs.reading(TOPIC);
  await jobs.finish();
  assert.deepEqual(ledger.mails, ['o1', 'o2', 'o3']);
  assert.equal(warn.mock.callCount(), 2);
});
