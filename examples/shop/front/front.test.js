// Tests without a router: node --test
'use strict';
const assert = require('node:assert/strict');
const { test } = require('node:test');
const { Service } = require('wamp-service');
const { TestClient } = require('wamp-service/testing');
const { browse } = require('./customers');
const { offerDiscounts } = require('./discounts');

test('a customer gets the discount of their company, whatever they claim', async () => {
  const service = new Service();
  offerDiscounts(service);
  const client = new TestClient(service);
  const kwargs = { tenant: 'acme' };
  const caller = { authid: 'bob', attributes: { tenant: 'globex' } };
  assert.deepEqual(await client.call('com.shop.front.discount', [], { kwargs, caller }), { tenant: 'globex', percent: 5 });
  await assert.rejects(client.call('com.shop.front.discount', [], { kwargs }), { error: 'com.shop.error.not_a_customer' });
  await client.close();
});

test('browsing asks stock for the price, and announces the item', async () => {
  const service = new Service();
  const client = new TestClient(service);
  client.standIn('com.shop.stock.price', () => 250);
  const text = await browse(service);
  const [{ topic, args }] = client.published;
  assert.deepEqual([topic, text], ['com.shop.news.viewed', `a ${args[1]} costs 250 cents`]);
  await client.close();
});
