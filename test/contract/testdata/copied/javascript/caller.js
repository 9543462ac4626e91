// Calls com.example.greet again and again.
'use strict';
const { call } = require('./calls');
const { run, sleep, stopping } = require('./connection');

async function greetUntilStopped() {
  while (!stopping.aborted) {
    try {
      console.log(await call('com.example.greet', ['world'], { idempotent: true }));
    } catch (error) {
      console.log('call failed:', error.error ?? error.message, ...(error.args ?? []));
    }
    await sleep(500);
  }
}

const greeting = greetUntilStopped(); // outlives each session
run(() => greeting);
