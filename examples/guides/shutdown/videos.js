// A worker that finishes its open calls when it is stopped.
'use strict';
const { setTimeout: sleep } = require('node:timers/promises');
const { Service } = require('wamp-service');

const service = new Service();

service.procedure('com.videos.convert', async ([seconds]) => {
  console.log('conversion started');
  await sleep(seconds * 1000);
  console.log('conversion finished');
  return `converted by ${service.instance}`;
});

service.run().then(() => console.log('cleaning up'));
