// Runs background work in one instance of a service at a time.
'use strict';
const { sleep, stopping, unlessLost } = require('./connection');

// request takes or renews the lease. With wait, the router answers at a change or after a fifth of the duration.
async function request(session, lost, procedure, wait) {
  const sent = performance.now();
  try {
    const lease = await unlessLost(lost, session.call('wamp.service.lease', [procedure], { wait }));
    return { ...lease, until: sent + 0.9 * lease.duration }; // a tenth is left for the job to stop
  } catch (error) {
    if (!session.isOpen || lost.aborted) return { held: false };
    const unavailable = error.error === 'wamp.error.unavailable';
    if (!unavailable) console.log('no lease:', error.error, ...error.args);
    await sleep(unavailable ? 200 : 2000);
    return { held: false, undecided: true };
  }
}

async function hold(session, lost, procedure, lease, job) {
  const finish = new AbortController();
  const expired = new AbortController();
  expired.signal.onabort = () => finish.abort();
  let expiry = setTimeout(() => expired.abort(), lease.until - performance.now());
  let ended = false;
  const running = job({ term: lease.term, finish: finish.signal, expired: expired.signal }).finally(() => (ended = true));
  while (!ended && !expired.signal.aborted) {
    const next = await request(session, lost, procedure, !finish.signal.aborted);
    if (next.held && next.term === lease.term) {
      clearTimeout(expiry);
      expiry = setTimeout(() => expired.abort(), next.until - performance.now());
    } else if (!next.undecided) {
      expired.abort();
    }
    if (next.release || stopping.aborted) finish.abort();
    if (finish.signal.aborted) await Promise.race([running, sleep(200)]);
  }
  await running;
  clearTimeout(expiry);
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
  const open = () => session.isOpen && !lost.aborted;
  while (open() && !stopping.aborted) {
    const lease = await request(session, lost, procedure, true);
    if (lease.held && !lease.release && performance.now() < lease.until) await hold(session, lost, procedure, lease, job);
    if (lease.held && open()) await unlessLost(lost, session.call('wamp.service.release', [procedure]));
  }
}

module.exports = { whileActive };
