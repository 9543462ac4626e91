// This program is a typical Autobahn|JS callee, without any code for router restarts. It prints a line for each REGISTERED,
// and exits when standard input closes. Usage: node stays.js URL REALM PROCEDURE [INVOKE]
'use strict';
// Silence the warning that Autobahn logs for every closed connection.
console.warn = () => {};
const autobahn = require('autobahn');

const [url, realm, procedure, invoke = 'single'] = process.argv.slice(2);
const connection = new autobahn.Connection({ url, realm });
connection.onopen = (session) => {
  session.register(procedure, () => 'autobahn', { invoke }).then(() => console.log('registered'), (e) => console.log(e.error));
};
connection.open();
process.stdin.on('end', () => process.exit(0)).resume();
