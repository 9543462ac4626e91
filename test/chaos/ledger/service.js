// The service of examples/javascript with many procedures, whose calls and job write to the ledger.
'use strict';
const net = require('node:net');
const { aborted, instance, run, sleep } = require('../../../examples/javascript/connection');
const { whileActive } = require('../../../examples/javascript/lease');

const procedures = Array.from({ length: Number(process.env.PROCEDURES) }, (_, i) => (i ? `com.example.book${i}` : 'com.example.greet'));

function write(kind, term) {
  return new Promise((resolve) => {
    const database = net.connect(process.env.LEDGER).on('error', resolve).on('close', resolve).resume();
    database.write(`${instance} ${kind} ${term}`);
  });
}

// job writes at the end of each step. So a process that is paused in a step writes when it goes on.
async function job({ term, finish, expired }) {
  while (!finish.aborted) {
    await sleep(50);
    if (!expired.aborted) await write('job', term);
  }
}

run(async (session, { done, lost }) => {
  let term = 0;
  let running = 0;
  await session.subscribe('wamp.service.on_active', ([holder, details]) => {
    if (holder === session.id) term = details.term;
  });
  async function book() {
    running++;
    await write('call', term);
    running--;
    return `booked by ${instance}`;
  }

  const registrations = await Promise.all(procedures.map((procedure) => session.register(procedure, book)));
  if (process.env.NO_JOB) return aborted(done);
  await whileActive(session, lost, procedures[0], job); // until SIGTERM

  if (!session.isOpen) return;
  await Promise.all(registrations.map((registration) => session.unregister(registration)));
  while (running) await sleep(50);
  await sleep(50); // Autobahn sends a result after its handler has returned
});
