// An instance of the ledger service, with the connection and lease of examples/javascript.
'use strict';
const net = require('node:net');
const { instance, run, sleep } = require('../../../examples/javascript/connection');
const { whileActive } = require('../../../examples/javascript/lease');

function write(kind, term) {
  return new Promise((resolve) => {
    const database = net.connect(process.env.LEDGER).on('error', resolve).on('close', resolve).resume();
    database.write(`${instance} ${kind} ${term}`);
  });
}

async function job({ term, finish }) {
  while (!finish.aborted) {
    await write('job', term);
    await sleep(50);
  }
}

run(async (session, { lost }) => {
  let term = 0;
  await session.subscribe('wamp.service.on_active', ([holder, details]) => {
    if (holder === session.id) term = details.term;
  });
  const book = () => write('call', term).then(() => instance);
  await Promise.all(Array.from({ length: Number(process.env.PROCEDURES) }, (_, i) => session.register(`com.ledger.p${i}`, book)));
  await whileActive(session, lost, 'com.ledger.p0', job);
});
