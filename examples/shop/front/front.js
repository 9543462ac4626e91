// Plays the shop's customers, and prints what they see.
'use strict';
const { setTimeout: sleep } = require('node:timers/promises');
const { Service } = require('wamp-service');
const { browse, download, listOrders, order, report, watch } = require('./customers');

const service = new Service();

service.subscribe('com.shop.news.', (args, _, event) => console.log(event.topic, ...args), {
  match: 'prefix',
  resume: true,
  onGap: () => console.log('news may be missing'),
});

/**
 * Starts an action again and again. Like a new customer, it does not wait for the previous one.
 * @param {number} seconds
 * @param {(service: Service) => Promise<string>} action
 */
async function every(seconds, action) {
  while (!service.stopping) {
    action(service).then(console.log, (error) => console.log(`${action.name} failed: ${error}`));
    await sleep(seconds * 1000, undefined, { ref: false });
  }
}

service.run(() => Promise.all([
  every(2, browse),
  every(3, order),
  every(5, listOrders),
  every(60, report),
  every(60, download),
  watch(service, console.log),
]));
