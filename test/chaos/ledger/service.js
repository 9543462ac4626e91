// The service of examples/javascript with many procedures, whose calls and job write to the ledger.
'use strict';
const net = require('node:net');
const { setTimeout: sleep } = require('node:timers/promises');
const { Service } = require('wamp-service');

const service = new Service();

function write(kind, term) {
  return new Promise((resolve) => {
    const database = net.connect(process.env.LEDGER).on('error', resolve).on('close', resolve).resume();
    database.write(`${service.instance} ${kind} ${term}`);
  });
}

// job writes at the end of each step without checking the clock, so a process that is paused during a step writes when
// it resumes.
async function job(lease) {
  while (!lease.finishing) {
    await sleep(50);
    if (!lease.signal.aborted) await write('job', lease.term);
  }
}

async function book() {
  await write('call', service.term);
  return `booked by ${service.instance}`;
}

service.procedure('com.example.greet', book);
for (let i = 1; i < Number(process.env.PROCEDURES); i++) service.procedure(`com.example.book${i}`, book);
if (!process.env.NO_JOB) service.job(job);
service.run();
