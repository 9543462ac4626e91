// Runs services as the main program.
'use strict';
const { Flag, settled, waitAny } = require('./flag');

/** @import { Service } from '..' */

const SIGNALS = ['SIGINT', 'SIGTERM'];
// Handling a signal disables the exit that it would cause, so a database pool would keep the process alive.
const EXIT_AFTER = 5000;

/** The flag that is set when a service begins to stop. @type {WeakMap<Service, Flag>} */
const stoppingFlags = new WeakMap();

/**
 * @param {Service[]} services
 * @param {() => unknown} [main]
 */
async function run(services, main) {
  if (!Array.isArray(services)) throw new TypeError('run takes an array of services');
  const signaled = new Flag();
  const unlisten = () => SIGNALS.forEach((signal) => process.off(signal, onSignal));
  function onSignal() {
    unlisten();
    signaled.set();
  }
  SIGNALS.forEach((signal) => process.on(signal, onSignal));
  let program;
  let returned = new Flag();
  try {
    for (const service of services) service.start();
    if (main) {
      program = Promise.resolve().then(main);
      returned = settled(program);
    }
    await waitAny([signaled, returned, ...services.flatMap((service) => stoppingFlags.get(service) ?? [])]);
  } finally {
    await Promise.all(services.map((service) => service.stop()));
    unlisten();
    if (signaled.isSet) setTimeout(() => process.exit(), EXIT_AFTER).unref();
  }
  if (returned.isSet) await program;
}

module.exports = { run, stoppingFlags };
