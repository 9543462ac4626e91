// Sends five large calls in JSON and then an event, without waiting for a result in between.
globalThis.WebSocket ??= require('ws'); // Node.js 20 has none
const autobahn = require('autobahn');

const serializers = [new autobahn.serializer.JSONSerializer()];
const connection = new autobahn.Connection({ url: process.env.WAMP_ADDRESS, realm: 'realm1', serializers });
connection.onopen = (session) => {
  for (let part = 1; part <= 5; part++) {
    session.call('com.store.put', [part, 'x'.repeat(300_000)]);
  }
  session.publish('com.store.complete');
};
connection.open();
