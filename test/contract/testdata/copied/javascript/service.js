// Answers com.example.greet. Start it twice: the first is active, the second stands by.
'use strict';
const { instance, run, sleep } = require('./connection');
const { whileActive } = require('./lease');

// Runs in the active instance alone. Pass lease.term to your database as a fencing token.
async function backgroundJob(lease) {
  console.log(instance, 'is active');
  while (!lease.finish.aborted) {
    await sleep(100); // one step of the work
  }
  console.log(instance, 'is standby');
}

run(async (session, { lost }) => {
  let running = 0;
  async function greet([name]) {
    running++;
    try {
      session.publish('com.example.greeting', [name, instance]);
      await sleep(200); // the work
      return `Hello ${name}, from ${instance}`;
    } finally {
      running--;
    }
  }

  const registration = await session.register('com.example.greet', greet, { invoke: 'first' });
  console.log(instance, 'is standby');
  await whileActive(session, lost, 'com.example.greet', backgroundJob); // until SIGTERM

  if (!session.isOpen) return;
  await session.unregister(registration); // new calls go to the standby
  while (running) await sleep(50);
  await sleep(50); // Autobahn sends a result after its handler has returned
});
