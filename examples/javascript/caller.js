// Calls com.example.greet again and again.
'use strict';
const { setTimeout: sleep } = require('node:timers/promises');
const { Service } = require('wamp-service');

const service = new Service();

service.run(async () => {
  while (!service.stopping) {
    try {
      console.log(await service.call('com.example.greet', ['world'], { idempotent: true }));
    } catch (error) {
      console.log('call failed:', String(error));
    }
    await sleep(500);
  }
});
