// Calls com.example.greet again and again.
'use strict';
const { run, sleep } = require('./connection');

run(async (session, { done }) => {
  while (!done.aborted) {
    try {
      console.log(await session.call('com.example.greet', ['world'], {}, { timeout: 10000 }));
    } catch (error) {
      console.log('call failed:', error.error ?? error, ...(error.args ?? []));
    }
    await sleep(500);
  }
});
