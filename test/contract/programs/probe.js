// This program runs the scenarios of TestTestClients and prints their results. Its arguments are the mode and the scenario names.
'use strict';
const { setTimeout: sleep } = require('node:timers/promises');
const { ApplicationError, Service } = require('wamp-service');
const { TestClient } = require('wamp-service/testing');

const [mode, ...names] = process.argv.slice(2);
const service = new Service();
const seen = new Set();
let running = 0;

/** @param {string} name */
async function sees(name) {
  // Bound the wait in the mode "default", where some awaited events never happen. The rest need no I/O, so they happen quickly.
  for (let i = 0; !seen.has(name) && (mode !== 'default' || i < 20); i++) await sleep(5);
  return seen.has(name);
}

/** @param {Promise<unknown>} call */
function outcome(call) {
  return call.then(String, (error) => (error.notExecuted ? `${error.error}, not executed` : error.error));
}

/**
 * @param {string} name
 * @param {AbortSignal} [signal]
 */
function begin(name, signal) {
  return service.call('com.limited', [name], { timeout: null, signal });
}

function passBarrier() {
  return service.call('com.barrier', [], { timeout: null });
}

const scenarios = {
  hook() {},
  async concurrency() {
    const calls = Array.from({ length: 5 }, () => begin('many'));
    await passBarrier();
    seen.add('release many');
    return Math.max(...await Promise.all(calls));
  },
  async canceled_call_ran() {
    const canceled = new AbortController();
    const calls = Promise.allSettled([begin('first'), begin('first'), begin('canceled', canceled.signal)]);
    await passBarrier();
    canceled.abort();
    await passBarrier();
    seen.add('release first').add('release canceled');
    await calls;
    await passBarrier();
    return seen.has('canceled');
  },
  missing: () => outcome(service.call('com.missing', [], { timeout: 2000 })),
  passed_on: () => service.call('com.missing', [], { timeout: 2000 }),
  session: () => sees('session'),
  async job_reads_own_event() {
    await sees('reading');
    await service.publish('com.news', ['news']);
    return sees('news');
  },
  async handler_gets_own_event() {
    await service.publish('com.own', ['unasked']);
    await service.publish('com.own', ['asked'], { excludeMe: false });
    if (!await sees('asked')) return 'never';
    return seen.has('unasked') ? 'always' : 'if asked';
  },
  async custom_of_own_event() {
    await service.publish('com.custom', [], { excludeMe: false, custom: { _request_id: 'r-42' } });
    return sees('r-42');
  },
  async events_of_acme() {
    const events = ['eligible acme', 'eligible globex', 'exclude acme', 'exclude globex'];
    for (const name of events) {
      const [verb, tenant] = name.split(' ');
      await service.publish('com.own', [name], { excludeMe: false, [`${verb}Attributes`]: { tenant: [tenant] } });
    }
    await sees('exclude globex');
    return events.filter((name) => seen.has(name)).join(', ') || 'none';
  },
};

for (const [name, handler] of Object.entries(scenarios)) service.procedure(`com.billing.${name}`, handler);
service.use(({ uri }, next) => (uri === 'com.billing.hook' ? Promise.reject(new ApplicationError('com.refused')) : next()));
service.onSession(() => seen.add('session'));
service.subscribe('com.own', ([name]) => seen.add(name));
service.subscribe('com.custom', (args, kwargs, { details }) => seen.add(details._request_id));
service.job(async () => {
  for await (const { args } of service.events('com.news', { onPosition: () => seen.add('reading') })) seen.add(args[0]);
});
service.procedure('com.barrier', () => sleep(50));
service.procedure('com.limited', async ([name]) => {
  const count = ++running;
  seen.add(name);
  await sees(`release ${name}`);
  running--;
  return count;
}, { concurrency: 2 });

async function main() {
  const options = { realistic: mode === 'realistic', serviceAttributes: { tenant: 'acme' } };
  const client = mode === 'router' ? undefined : new TestClient(service, options);
  if (client) client.startJobs();
  else service.start();
  await service.ready();
  for (const name of names) {
    const uri = `com.billing.${name}`;
    console.log(await outcome(client ? client.call(uri, [], { timeout: null }) : service.call(uri, [], { timeout: null })));
  }
  await (client ? client.close() : service.stop());
}

void main();
