'use strict';
const { Service } = require('wamp-service');

const service = new Service();

service.procedure('com.example.greet', ([name]) => `Hello ${name}, from ${service.instance}`);

service.job(async (lease) => {
  console.log('the job runs in', service.instance);
  await lease.sleep();
});

service.run();
