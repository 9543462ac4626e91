// Answers com.example.greet. Start it twice: the first is active, the second stands by.
'use strict';
const { Service } = require('wamp-service');

const service = new Service();

service.procedure('com.example.greet', async ([name]) => {
  await service.publish('com.example.greeting', [name, service.instance]);
  return `Hello ${name}, from ${service.instance}`;
}, { invoke: 'first' });

service.job(async function backgroundJob(lease) { // runs in the active instance alone
  console.log(service.instance, 'is active');
  while (!lease.finishing) {
    await lease.sleep(1000); // one step of the work; pass lease.term to your database
  }
  console.log(service.instance, 'is standby');
});

console.log(service.instance, 'is standby');
service.run();
