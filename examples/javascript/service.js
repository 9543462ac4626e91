// Answers com.example.greet. Start it twice: the first is active, the second stands by.
'use strict';
const { aborted, instance, run, sleep } = require('./connection');

const procedure = 'com.example.greet';
let active;

// Start and stop here whatever only the active instance does.
function setActive(now) {
  if (now === active) return;
  active = now;
  console.log(instance, now ? 'is active' : 'is standby');
}

run(async (session, { done, lost }) => {
  aborted(lost).then(() => setActive(false)); // a callee without a session is never active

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

  // Subscribe first and ask afterwards, so that no change is missed.
  let notified = false;
  await session.subscribe('wamp.registration.on_active', ([callee, , details]) => {
    if (details.uri !== procedure) return;
    notified = true;
    setActive(callee === session.id);
  });
  const registration = await session.register(procedure, greet, { invoke: 'first' });
  const current = await session.call('wamp.registration.get_active', [procedure]);
  if (!notified) setActive(current.session === session.id);

  await aborted(done);
  if (lost.aborted) return;
  await session.unregister(registration); // new calls go to the standby
  while (running) await sleep(50);
  await sleep(50); // Autobahn sends a result after its handler has returned
});
