// An instance with plain Autobahn. It sends no GOODBYE at SIGTERM. With CRASH, it exits during its first call.
globalThis.WebSocket ??= require('ws'); // Node.js 20 has none
const autobahn = require('autobahn');

const { WAMP_ADDRESS: url, NAME: instance, CRASH: crashes } = process.env;
const connection = new autobahn.Connection({ url, realm: 'realm1', authextra: { instance } });
connection.onopen = async (session) => {
  await session.register('com.shop.who', () => (crashes ? process.exit(1) : instance));
  console.error('registered');
};
connection.open();
