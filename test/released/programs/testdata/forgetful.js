globalThis.WebSocket ??= require('ws'); // Node.js 20 has none
const autobahn = require('autobahn');

const connection = new autobahn.Connection({ url: process.env.WAMP_ADDRESS, realm: 'realm1', max_retries: 0 });
connection.onopen = async (session) => {
  const work = async ([millis]) => {
    console.log('begun');
    await new Promise((resolve) => setTimeout(resolve, millis));
    console.log('finished');
  };
  await session.register('com.pool.work', work, { invoke: 'roundrobin' });
  console.log('registered');
};
connection.onclose = () => process.exit();
connection.open();
