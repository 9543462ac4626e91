'use strict';
const { CallError, Service } = require('wamp-service');

const service = new Service();

service.run(async () => {
  try {
    console.log(await service.call('com.stock.price', ['sofa']));
  } catch (error) {
    if (!(error instanceof CallError) || error.error !== 'com.stock.error.unknown_item') {
      throw error;
    }
    console.log('not for sale:', error.args[0]);
  }
});
