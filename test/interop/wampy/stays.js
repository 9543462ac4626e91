// This program is a typical wampy.js callee, without any code for router restarts. It prints a line after it has registered
// and after each reconnect, and exits when standard input closes. Usage: node stays.js URL REALM PROCEDURE [INVOKE]
'use strict';
const { Wampy } = require('wampy');
const { w3cwebsocket } = require('websocket');

const [url, realm, procedure, invoke = 'single'] = process.argv.slice(2);
const wampy = new Wampy(url, { realm, ws: w3cwebsocket, autoReconnect: true, onReconnectSuccess: () => console.log('registered') });
wampy.connect()
  .then(() => wampy.register(procedure, () => ({ argsList: ['wampy'] }), { invoke }))
  .then(() => console.log('registered'), (e) => console.log(e.errorUri));
process.stdin.on('end', () => process.exit(0)).resume();
