'use strict';
const { Service } = require('wamp-service');

const service = new Service();

service.run(async () => {
  const options = { custom: { _request_id: 'r-42' } };
  await service.publish('com.example.greeting', ['Eve'], options);
});
