// This script makes a call whose connection closes before the answer, and prints how the call ends. docs/wamp.md quotes this code.
'use strict';
const autobahn = require('autobahn');

const connection = new autobahn.Connection({ url: process.argv[2], realm: 'realm1' });

const openCalls = new Set();
connection.onclose = () => {
  for (const reject of openCalls) reject(new Error('the connection closed; the call may have run'));
  openCalls.clear();
};

function call(session, procedure, args) {
  return new Promise((resolve, reject) => {
    const answer = session.call(procedure, args);
    openCalls.add(reject);
    answer.then(resolve, reject).then(() => openCalls.delete(reject));
  });
}

connection.onopen = async (session) => {
  await session.register('com.myapp.echo', ([text]) => text);
  await session.register('com.myapp.hang', () => {
    console.log('the call has arrived');
    return new Promise(() => {});
  });
  console.log(await call(session, 'com.myapp.echo', ['answered']));
  await call(session, 'com.myapp.hang', []).catch((error) => console.log(error.message));
  process.exit(0);
};
connection.open();
