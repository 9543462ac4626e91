'use strict';
const { Service } = require('wamp-service');

const service = new Service();

service.run(async () => {
  const options = { custom: { _request_id: 'r-42' } };
  console.log(await service.call('com.payments.refund', [2500], options));
});
