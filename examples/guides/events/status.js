'use strict';
const { Service } = require('wamp-service');

const service = new Service();

service.run(async () => {
  await service.publish('com.example.status', ['open'], { retain: true });
});
