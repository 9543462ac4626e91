// Runs background work in one instance of a service at a time.
'use strict';
const { sleep, stopping, unlessLost } = require('./connection');

// request takes or renews the lease. The router answers at a change, or after a fifth of the lease's duration.
async function request(session, lost, procedure) {
  const sent = performance.now();
  try {
    const lease = await unlessLost(lost, session.call('wamp.service.lease', [procedure], { wait: true }));
    lease.until = sent + 0.9 * lease.duration; // a tenth is left for the job to stop
    return lease.held && performance.now() < lease.until ? lease : null;
  } catch (error) {
    if (!session.isOpen || lost.aborted) return null;
    console.log('no lease:', error.error, ...error.args);
    return sleep(2000, null);
  }
}

// renew aborts expired when the lease is lost, and stops when expired is aborted.
async function renew(session, lost, procedure, lease, finish, expired) {
  while (lease && !expired.signal.aborted) {
    if (lease.release || stopping.aborted) finish.abort();
    const expiry = setTimeout(() => expired.abort(), lease.until - performance.now());
    lease = await request(session, lost, procedure);
    clearTimeout(expiry);
  }
  expired.abort();
}

/**
 * Runs a job under the lease, until the session is lost or the program has to stop. The job returns soon when
 * finish is aborted, and at once when expired is aborted too.
 * @param {import('autobahn').Session} session
 * @param {AbortSignal} lost
 * @param {string} procedure
 * @param {(lease: {term: number, finish: AbortSignal, expired: AbortSignal}) => Promise<void>} job
 */
async function whileActive(session, lost, procedure, job) {
  while (session.isOpen && !lost.aborted && !stopping.aborted) {
    const lease = await request(session, lost, procedure);
    if (!lease) continue;
    const finish = new AbortController();
    const expired = new AbortController();
    expired.signal.onabort = () => finish.abort();
    renew(session, lost, procedure, lease, finish, expired);
    await job({ term: lease.term, finish: finish.signal, expired: expired.signal }).finally(() => expired.abort());
    if (session.isOpen && !lost.aborted) await unlessLost(lost, session.call('wamp.service.release', [procedure]));
  }
}

module.exports = { whileActive };
