// This program is the JavaScript service and caller of the contract suite. See ../doc.go.
'use strict';
const { once } = require('node:events');
const { existsSync, readFileSync, writeFileSync } = require('node:fs');
const { createInterface } = require('node:readline');
const { setTimeout: sleep } = require('node:timers/promises');
const { ApplicationError, CallError, Service, callAll, identityOf, run } = require('wamp-service');

/** @import { Handler, Invocation, Job, Outcome } from 'wamp-service' */

/**
 * @param {string} event
 * @param {object} [fields]
 */
function emit(event, fields) {
  console.log(JSON.stringify({ event, ...fields }));
}

/**
 * @param {Service} service
 * @param {string} id
 * @param {Invocation} invocation
 */
function executed(service, id, invocation) {
  emit('executed', { id, term: service.term, hash: invocation.transactionHash });
}

/**
 * @param {Service} service
 * @returns {Handler}
 */
function makeCharge(service) {
  return async ([id, ms], _, invocation) => {
    executed(service, id, invocation);
    invocation.signal.addEventListener('abort', () => emit('interrupted', { id }));
    await sleep(ms, null, { signal: invocation.signal });
    return { instance: service.instance, term: service.term };
  };
}

/**
 * @param {Service} service
 * @param {string} file
 */
function addCounter(service, file) {
  let count = 0;
  service.whileActive(async function* () {
    count = await sleep(50, Number(readFileSync(file, 'utf8')));
    emit('loaded', { term: service.term });
    yield;
    writeFileSync(file, await sleep(50, String(count)));
  });
  for (const suffix of ['', ...Array(Number(process.env.RELEASE)).keys()]) {
    service.procedure(`com.counter.add${suffix}`, async ([ms]) => {
      await sleep(ms);
      return ++count;
    });
  }
  service.subscribe('com.counted', async ([ms, evenAsStandby]) => {
    if (!service.active && !evenAsStandby) return;
    emit('counting');
    await sleep(ms);
    await service.call('com.counter.add', [0]);
    emit('counted');
  });
}

/** @param {Service} service */
function addProcedures(service) {
  if (process.env.COUNTER_FILE) {
    addCounter(service, process.env.COUNTER_FILE);
    return;
  }
  if (process.env.LEDGER === '1') {
    service.procedure('com.ledger.book', makeCharge(service));
    service.procedure('com.search.find', makeCharge(service));
  }
  if (process.env.UNLISTED === '1') service.procedure('com.unlisted.charge', makeCharge(service));
  if (process.env.POOL === '1') {
    service.procedure('com.pool.work', makeCharge(service));
    return;
  }
  service.procedure('com.billing.charge', makeCharge(service));
  service.procedure('com.billing.relay', ([uri], _, { signal }) => service.call(uri, [], { signal, timeout: null }));
  service.procedure('com.billing.stall', async ([uri], _, { signal }) => {
    await service.stream(uri, [], { signal }).next();
    await once(signal, 'abort');
  });
  service.procedure('com.billing.nested', async ([id], _, invocation) => {
    executed(service, id, invocation);
    await service.call('com.nobody.home', [], { timeout: 300 });
  });
  service.procedure('com.billing.fail', ([kind], _, invocation) => {
    if (kind === 'own') throw new ApplicationError('com.billing.declined', ['no funds']);
    if (kind === 'unavailable') {
      executed(service, kind, invocation);
      throw new ApplicationError('wamp.error.no_such_procedure');
    }
    if (kind === 'crash') {
      const error = new Error('handler broke');
      throw Object.assign(error, { request: { error } });
    }
    return kind === 'large' ? 'x'.repeat(2 << 20) : { count: new Set() };
  });
  service.procedure('com.billing.block', makeCharge(service));
  service.procedure('com.billing.count', async function* ([n]) {
    for (let i = 1; i <= n; i++) yield i;
  });
  service.procedure('com.billing.announce', async ([name, verb, tenants]) => {
    await service.publish('com.orders', [name], { [`${verb}Attributes`]: { tenant: tenants } });
  });
  service.procedure('com.billing.echo', (args, kwargs) => ({ args, kwargs }));
  service.procedure('com.billing.whoami', (...[, , { details, attributes }]) => ({ authid: details.caller_authid, attributes }));
}

/**
 * @param {Service} service
 * @param {Parameters<Job>[0]} lease
 */
async function readNews(service, lease) {
  const file = process.env.POSITION_FILE ?? '';
  const events = service.events('com.news', {
    resume: existsSync(file) ? readFileSync(file, 'utf8') : '',
    onGap: () => emit('gap'),
    onPosition(position) {
      writeFileSync(file, position);
      emit('position');
    },
  });
  for await (const { args, position } of events) {
    if (String(args[0]) === process.env.STUCK_AT) {
      await lease.sleep();
      return;
    }
    emit('received', { args });
    writeFileSync(file, position);
  }
}

/**
 * @param {Service} service
 * @param {string} job
 * @returns {Job}
 */
function makeJob(service, job) {
  return async (lease) => {
    emit('job_started', { job, term: lease.term });
    try {
      if (job === 'failing') throw new Error('database is down');
      if (job === 'reading') await readNews(service, lease);
      if (job !== 'returning') await lease.sleep();
      if (job === 'slow') {
        emit('job_finishing', { job });
        await sleep(1000, null, { signal: lease.signal });
      }
    } finally {
      emit('job_ended', { job, term: lease.term, lost: lease.lost });
    }
  };
}

/** @param {Service} service */
function addSubscriptions(service) {
  service.subscribe('com.odd', ([value]) => {
    if (value === 'last') emit('heard');
  });
  service.subscribe('com.slow', async () => {
    emit('handling');
    await sleep(1000);
    await service.call('com.store.save');
    emit('handled');
  });
}

async function serve() {
  const billing = new Service();
  const services = [billing];
  addProcedures(billing);
  if (process.env.LISTEN === '1') addSubscriptions(billing);
  for (const name of (process.env.JOBS ?? '').split(',').filter(Boolean)) billing.job(makeJob(billing, name));
  if (process.env.MAIL === '1') {
    const mail = new Service();
    services.push(mail);
    mail.procedure('com.mail.send', makeCharge(mail));
    mail.job(makeJob(mail, 'mail'));
  }
  const running = run(services);
  if (process.env.ACTIVE === '1') void watchActive(billing);
  await Promise.all(services.map((service) => service.ready()));
  emit('ready');
  await running;
}

/** @param {Service} service */
async function watchActive(service) {
  try {
    for (;;) {
      await service.waitActive();
      emit('active');
      await service.waitActive(false);
      emit('standby');
    }
  } catch (error) {
    if (!service.stopping) throw error;
  }
}

/** @param {Outcome} outcome */
function describeOutcome({ instance, result, error }) {
  return { instance, result, error: error?.error, not_executed: error?.notExecuted };
}

/**
 * @param {Service} service
 * @param {Record<string, any>} command
 */
async function obey(service, { do: action, id, uri, args, kwargs, idempotent, timeout, instance, custom }) {
  const options = { kwargs, idempotent, timeout: 1000 * timeout };
  let result = null;
  try {
    if (action === 'call') result = await service.call(uri, args, { ...options, instance });
    else if (action === 'all') result = (await callAll(service, uri, args, options)).map(describeOutcome);
    else if (action === 'identity') result = identityOf(service);
    else if (action === 'publish') await service.publish(uri, args, { custom });
    else for await (const item of service.stream(uri, args, { ...options, instance })) emit('progress', { id, result: item });
    emit('answer', { id, result });
  } catch (error) {
    if (!(error instanceof CallError)) throw error;
    emit('answer', { id, error: error.error, not_executed: error.notExecuted });
  }
}

async function call() {
  const service = new Service(process.env.AUTHEXTRA ? { authextra: JSON.parse(process.env.AUTHEXTRA) } : {});
  if (process.env.FOLLOW) {
    service.subscribe(process.env.FOLLOW, (args, kwargs, { details }) => emit('received', { args, request_id: details._request_id }), {
      resume: true,
      onGap: () => emit('gap'),
    });
  }
  const running = service.run();
  await service.ready();
  emit('ready');
  createInterface({ input: process.stdin }).on('line', (line) => obey(service, JSON.parse(line)));
  await running;
  process.stdin.destroy();
}

(process.argv[2] === 'service' ? serve : call)();
