// Makes calls in whichever session is open, and repeats them where that is safe.
'use strict';
const { current, sleep, stopping, unlessLost } = require('./connection');

// With these errors no callee has executed the call.
const notExecuted = ['wamp.error.no_such_procedure', 'wamp.error.no_available_callee', 'wamp.error.unavailable'];
const lost = ['wamp.error.canceled', 'wamp.close.transport_lost'];

/**
 * Calls a procedure. A call that was lost may have been executed, so it is repeated only if idempotent.
 * @param {string} procedure
 * @param {any[]} args
 * @param {{idempotent?: boolean, timeout?: number}} options the timeout is in milliseconds
 */
async function call(procedure, args, { idempotent = false, timeout = 10000 } = {}) {
  const deadline = performance.now() + timeout;
  let failure = new Error('not connected');
  do {
    if (current.session?.isOpen) {
      const options = { timeout: Math.max(1, Math.ceil(deadline - performance.now())) };
      try {
        return await unlessLost(current.lost, current.session.call(procedure, args, {}, options));
      } catch (error) {
        if (!(notExecuted.includes(error.error) || (idempotent && lost.includes(error.error)))) throw error;
        failure = error;
      }
    }
    await sleep(100);
  } while (performance.now() < deadline && !stopping.aborted);
  throw failure;
}

module.exports = { call };
