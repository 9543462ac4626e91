'use strict';
const { Service } = require('wamp-service');

const service = new Service();

service.subscribe('com.example.greeting', ([name], kwargs, { details }) => {
  console.log(`${name} was greeted in request ${details._request_id ?? 'none'}`);
});

service.run();
