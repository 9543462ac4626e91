'use strict';
const { Service } = require('wamp-service');

const service = new Service();

service.subscribe('com.example.status', ([status]) => console.log('the shop is', status), { retained: true });

service.run();
