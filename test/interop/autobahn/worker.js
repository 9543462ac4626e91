// This Autobahn|JS callee finishes its open calls when it is stopped. A call's first argument is its duration in
// milliseconds. Usage: node worker.js URL REALM PROCEDURE
'use strict';
console.warn = () => {};
const autobahn = require('autobahn');

const [url, realm, procedure] = process.argv.slice(2);
const work = ([ms]) => new Promise((resolve) => { setTimeout(resolve, ms, 'done'); });

const connection = new autobahn.Connection({ url, realm });
connection.onopen = async (session) => {
  const running = new Set();
  const registration = await session.register(procedure, (args) => {
    const answer = work(args);
    running.add(answer);
    return answer;
  });
  console.log('registered');
  process.once('SIGTERM', async () => {
    await session.unregister(registration);
    await Promise.allSettled(running);
    // Give the library time to send the last result before the session closes.
    setTimeout(() => connection.close(), 100);
  });
};
connection.open();
