const { setTimeout: sleep } = require('node:timers/promises');
const autobahn = require('autobahn');

const routers = process.env.ROUTERS.split(',');
let session;

function connect() {
  const connection = new autobahn.Connection({ url: routers.shift(), realm: 'realm1' });
  connection.onopen = (opened) => {
    session = opened;
  };
  connection.onclose = () => {
    session = undefined;
    connect();
    return true;
  };
  connection.open();
}

async function main() {
  connect();
  for (const item of ['first', 'second']) {
    while (!session?.isOpen) {
      await sleep(10);
    }
    console.log(await session.call('com.work', [item]).catch((error) => error.error));
    await sleep(150);
  }
  process.exit();
}

main();
