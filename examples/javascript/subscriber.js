// Prints the events of com.example.greeting.
'use strict';
const { aborted, run } = require('./connection');

run(async (session, { done }) => {
  await session.subscribe('com.example.greeting', ([name, instance]) => console.log(instance, 'greets', name));
  console.log('subscribed');
  await aborted(done);
});
