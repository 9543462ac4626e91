// This callee and subscriber relies on Autobahn's automatic reconnect.
'use strict';
const autobahn = require('autobahn');

const connection = new autobahn.Connection({ url: process.argv[2], realm: 'realm1' });
connection.onopen = (session) => {
  session.subscribe('com.myapp.reading', ([number]) => session.publish('com.myapp.recorded', ['javascript', number]));
  session.register('com.myapp.javascript', () => 'javascript', { invoke: 'roundrobin' });
};
connection.open();
