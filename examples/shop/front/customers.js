// What the shop's customers and its owner do. Nothing here repeats a call: the package does that where it is safe.
'use strict';
const { randomUUID } = require('node:crypto');
const { setTimeout: sleep } = require('node:timers/promises');

/** @import { Service } from 'wamp-service' */
/** @import { Shop } from './api' */

const ITEMS = ['chair', 'lamp', 'table'];

const anyItem = () => ITEMS[Math.floor(Math.random() * ITEMS.length)];

/** @param {Service<Shop>} service */
async function browse(service) {
  const item = anyItem();
  const cents = await service.call('com.shop.stock.price', [item], { idempotent: true });
  await service.publish('com.shop.news.viewed', [randomUUID(), item]);
  return `a ${item} costs ${cents} cents`;
}

/** @param {Service<Shop>} service */
async function order(service) {
  const item = anyItem();
  const cents = await service.call('com.shop.orders.place', [randomUUID(), item]);
  return `ordered a ${item} for ${cents} cents`;
}

/** @param {Service<Shop>} service */
async function listOrders(service) {
  const orders = await service.call('com.shop.orders.recent', [], { idempotent: true });
  return `listed ${orders.length} recent orders`;
}

/** @param {Service<Shop>} service */
async function report(service) {
  const totals = await service.call('com.shop.orders.report', [], { timeout: 30_000 });
  return `the report has ${totals.orders} orders for ${totals.cents} cents`;
}

/** @param {Service<Shop>} service */
async function download(service) {
  let size = 0;
  for await (const page of service.stream('com.shop.stock.catalog')) size += page.length;
  return `downloaded the catalog, ${size >> 20} MiB`;
}

/**
 * Shows the totals until the service stops. A stream belongs to one instance, so it is opened again when it ends.
 * @param {Service<Shop>} service
 * @param {(text: string) => void} show
 */
async function watch(service, show) {
  while (!service.stopping) {
    try {
      for await (const totals of service.stream('com.shop.orders.watch')) {
        if (service.stopping) return;
        show(`${totals.orders} orders so far`);
      }
    } catch (error) {
      show(`the stream has ended: ${error}`);
    }
    await sleep(500);
  }
}

module.exports = { browse, download, listOrders, order, report, watch };
