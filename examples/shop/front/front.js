// Plays the shop's customers, prints what they see, and tells the page's customers their discount.
'use strict';
const { Service, run } = require('wamp-service');
const { browse, download, listOrders, order, report, watch } = require('./customers');
const { offerDiscounts } = require('./discounts');

const service = new Service();
// On one connection, the answers of short calls would queue behind the pages of a download.
const downloads = new Service({ instance: `${service.instance}-downloads` });

offerDiscounts(service);

service.subscribe('com.shop.news.', (args, _, event) => console.log(event.topic, ...args), {
  match: 'prefix',
  resume: true,
  onGap: () => console.log('news may be missing'),
});

/**
 * Starts an action again and again. Like a new customer, it does not wait for the previous one.
 * @param {number} seconds
 * @param {(service: Service) => Promise<string>} action
 * @param {Service} via
 */
function every(seconds, action, via = service) {
  const start = () => {
    if (!service.stopping) action(via).then(console.log, (error) => console.log(`${action.name} failed: ${error}`));
  };
  start();
  setInterval(start, seconds * 1000).unref();
}

run([service, downloads], () => {
  every(2, browse);
  every(3, order);
  every(5, listOrders);
  every(60, report);
  every(60, download, downloads);
  return watch(service, console.log);
});
