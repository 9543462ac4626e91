// Calls a handler that books a payment and then passes the error of its own call on.
'use strict';
const { call } = require('./calls');
const { aborted, run } = require('./connection');

run(async (session, { done }) => {
  await session.register('com.shop.pay', () => {
    console.log('booked');
    return session.call('com.nobody.home');
  });
  await call('com.shop.pay', [], { timeout: 30000 }).catch((error) => console.log('call failed:', error.error));
  await aborted(done);
});
