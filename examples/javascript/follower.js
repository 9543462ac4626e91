// Prints each event of com.example.greeting once, also across reconnects. See docs/events.md.
'use strict';
const { Service } = require('wamp-service');

const service = new Service();

service.subscribe('com.example.greeting', (args) => console.log('event', ...args), {
  onGap: () => console.log('events may be missing'),
});

service.run();
