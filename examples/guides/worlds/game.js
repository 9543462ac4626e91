// Registers a procedure for each world of a game, in the active instance and in its standby.
'use strict';
const { Service, register } = require('wamp-service');

const service = new Service();
/** @type {Map<string, import('wamp-service').Registration>} */
const worlds = new Map();

service.procedure('com.game.host', () => service.instance);

service.subscribe('com.game.created', ([world]) => { // runs in every instance
  if (!worlds.has(world)) {
    const describe = () => `${world} at ${service.instance}`;
    worlds.set(world, register(service, `com.game.world.${world}.describe`, describe));
  }
});

service.subscribe('com.game.decided', ([decision]) => {
  if (!service.active) return;
  console.log(service.instance, 'books', decision);
});

service.run();
