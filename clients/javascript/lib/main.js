// Runs services as the main program.
'use strict';
const { Flag, settled, waitAny } = require('./flag');
const { platform } = require('./node/index');

/** @typedef {{start(): void, stop(): Promise<void>}} Startable */

/** For each Service, the flag that is set when its latest run begins to stop. @type {WeakMap<Startable, Flag>} */
const stoppingFlags = new WeakMap();

/**
 * @param {Startable[]} services
 * @param {() => unknown} [main]
 */
async function run(services, main) {
  if (!Array.isArray(services)) throw new TypeError('run takes an array of services');
  const signaled = new Flag();
  const onStopped = platform.onSignal(() => signaled.set());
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
    onStopped();
  }
  if (returned.isSet) await program;
}

module.exports = { run, stoppingFlags };
