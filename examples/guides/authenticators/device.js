// Logs in with data of its own, and prints what the authenticator has given it.
'use strict';
const { Service, identityOf } = require('wamp-service');

const service = new Service({ authid: 'ann', ticketFile: 'ann.ticket', authextra: { model: 'kiosk' } });

service.run(async () => {
  await service.ready();
  const identity = identityOf(service);
  console.log(identity?.authid, identity?.authrole, identity?.authextra.layout);
});
