// Leaves it to Autobahn to reconnect.
'use strict';
globalThis.WebSocket ??= class extends require('ws').WebSocket {
  constructor(...parameters) {
    super(...parameters);
    this.on('error', () => {}); // close follows, as with the WebSocket of Node.js 22
  }
};
const autobahn = require('autobahn');

const connection = new autobahn.Connection({ url: process.argv[2], realm: 'realm1' });
connection.onopen = (session) => {
  session.subscribe('com.myapp.reading', ([number]) => session.publish('com.myapp.recorded', ['javascript', number]));
  session.register('com.myapp.javascript', () => 'javascript', { invoke: 'roundrobin' });
};
connection.open();
