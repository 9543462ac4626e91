// Calls one worker of a pool by its instance name, or each worker.
//
// The router lists the workers, and each then gets a call that names its session. docs/wamp.md has the protocol.
'use strict';
const { CALLEE, Call, DEFAULT_TIMEOUT, FIND_CALLEES } = require('./calls');
const { checkUri } = require('./checks');
const { CallError, text } = require('./errors');
const { randomHash } = require('./node/values');

/** @import { CallAllOptions, Outcome } from '..' */
/** @import { Caller } from './calls' */
/** @import { TraceOptions } from './traces' */
/** @import { Losses } from './warnings' */
/** @typedef {{instance: string, session: number}} Callee */

// The key of the method call of Service and TestClient as the package defines it. An override might drop the option CALLEE.
const OWN_CALL = Symbol('call');

/**
 * Performs a call that has an instance.
 * @param {Call} call
 * @param {Caller & {losses: Losses}} caller
 * @param {TraceOptions | undefined} trace
 */
async function callInstance(call, caller, trace) {
  const options = { kwargs: { instance: call.instance }, idempotent: true, signal: call.signal };
  const find = new Call(FIND_CALLEES, [call.uri], options, call.timeout, caller.losses);
  call.begin();
  call.onCancel = (reason) => find.cancel(reason);
  caller.requests.add(); // a stopping service must not disconnect between the two calls
  try {
    const [{ session }] = await listed(find.perform(caller, undefined));
    call.callee = session;
    return await call.perform(caller, trace);
  } finally {
    caller.requests.done();
  }
}

/**
 * index.d.ts documents this function.
 * @param {any} service a Service or a TestClient
 * @param {string} uri
 * @param {readonly any[]} args
 * @param {CallAllOptions} options
 * @returns {Promise<Outcome[]>}
 */
async function callAll(service, uri, args = [], options = {}) {
  if (!service?.[OWN_CALL]) throw new TypeError('callAll takes a Service or a TestClient as its first argument');
  checkUri(uri);
  if ('instance' in options) throw new TypeError('callAll takes no instance: use call for one worker');
  const { signal, timeout = DEFAULT_TIMEOUT } = options;
  const hash = options.transactionHash || randomHash();
  if (typeof hash !== 'string') throw new TypeError(`transactionHash: ${text(hash)} is not a string`);
  const began = performance.now();
  const callees = await listed(service[OWN_CALL](FIND_CALLEES, [uri], { idempotent: true, signal, timeout }));
  signal?.throwIfAborted();
  const left = timeout === null ? null : Math.max(1, Math.round(timeout - (performance.now() - began)));
  // Each part has a signal of its own, because Node.js warns of a signal with many listeners.
  const parts = callees.map((callee) => ({ ...callee, controller: new AbortController() }));
  const onAbort = () => parts.forEach(({ controller }) => controller.abort(signal?.reason));
  signal?.addEventListener('abort', onAbort);
  try {
    return await Promise.all(parts.map(async ({ instance, session, controller }) => {
      const own = { [CALLEE]: session, signal: controller.signal, timeout: left, transactionHash: `${hash}.${session}` };
      try {
        return { instance, session, result: await service[OWN_CALL](uri, args, { ...options, ...own }) };
      } catch (error) {
        if (signal?.aborted || !(error instanceof CallError)) throw error;
        return { instance, session, error };
      }
    }));
  } finally {
    signal?.removeEventListener('abort', onAbort);
  }
}

/**
 * Returns the result of a call of FIND_CALLEES. Whatever its error is, no worker was called.
 * @param {Promise<any>} answer
 * @returns {Promise<Callee[]>}
 */
async function listed(answer) {
  try {
    return await answer;
  } catch (error) {
    if (error instanceof CallError) error.notExecuted = true;
    throw error;
  }
}

module.exports = { OWN_CALL, callAll, callInstance };
