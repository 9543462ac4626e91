// Prints the calls and the event of upload.js as they arrive in CBOR, and exits after all six.
globalThis.WebSocket ??= require('ws'); // Node.js 20 has none
const autobahn = require('autobahn');

let missing = 6;
function received(name) {
  console.log(name);
  missing--;
  if (missing === 0) {
    process.exit();
  }
}

const serializers = [new autobahn.serializer.CBORSerializer()];
const connection = new autobahn.Connection({ url: process.env.ROUTER, realm: 'realm1', serializers });
connection.onopen = async (session) => {
  await session.subscribe('com.store.complete', () => received('complete'));
  await session.register('com.store.put', ([part]) => received(part));
  console.error('registered');
};
connection.open();
