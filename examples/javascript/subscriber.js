// Prints the events of com.example.greeting.
'use strict';
const { Service } = require('wamp-service');

const service = new Service();

service.subscribe('com.example.greeting', ([name, instance]) => console.log(instance, 'greets', name));

service.run();
