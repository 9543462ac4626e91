// Calls one specific callee of a shared registration (a worker of a pool) by its instance name, or calls all of them.
//
// The router lists the workers, and each then gets a call that names its session. docs/wamp.md#extensions has the protocol.
'use strict';
const { Call, DEFAULT_TIMEOUT, FIND_CALLEES } = require('./calls');
const { CallError } = require('./errors');
const { byteLength } = require('./node/values');
const { abortReason, throwIfAborted } = require('./signals');

/** @import { CallAllOptions, Outcome } from '..' */
/** @import { Caller } from './calls' */
/** @import { TraceOptions } from './traces' */
/** @typedef {{instance: string, session: number}} Callee */

// The key of the method of Service and TestClient that implements callAll. It is a symbol, so that it cannot collide with a method of a
// subclass.
const CALL_ALL = Symbol('callAll');
// The longest transaction hash for a call to all callees. Routers refuse a transaction hash of more than 256 bytes, and callAll appends a
// dot and a session id of up to 16 digits.
const MAX_CALL_ALL_HASH = 256 - 17;

/**
 * Looks up the callee whose instance name is call.instance, calls it, and returns the result.
 * @param {Call} call
 * @param {Caller} caller
 * @param {TraceOptions | undefined} trace
 */
async function callInstance(call, caller, trace) {
  const options = { kwargs: { instance: call.instance }, idempotent: true, signal: call.signal };
  const find = new Call(call.serializer, FIND_CALLEES, [call.uri], options, call.timeout);
  call.begin();
  call.onCancel = (reason) => find.cancel(reason);
  caller.requests.add(); // a stopping service must not disconnect between the look-up and the call itself
  try {
    const [{ session }] = await awaitCallees(find.perform(caller, undefined));
    call.postpone(find.postponed);
    call.callee = session;
    return await call.perform(caller, trace);
  } finally {
    caller.requests.done();
  }
}

/**
 * Calls every callee of a procedure, and returns the result or error of each. See index.d.ts for the details.
 * @param {any} service a Service or a TestClient
 * @param {string} uri
 * @param {readonly any[]} args
 * @param {CallAllOptions} options
 * @returns {Promise<Outcome[]>}
 */
async function callAll(service, uri, args = [], options = {}) {
  if (!service?.[CALL_ALL]) throw new TypeError('callAll takes a Service or a TestClient as its first argument');
  return service[CALL_ALL](uri, args, options);
}

/**
 * Checks and encodes the arguments of callAll.
 * @param {import('./serializer').Serializer} serializer
 * @param {string} uri
 * @param {readonly any[]} args
 * @param {CallAllOptions} options
 */
function prepareCallAll(serializer, uri, args, options) {
  const call = new Call(serializer, uri, args, options, DEFAULT_TIMEOUT);
  if (call.instance !== undefined) throw new TypeError('callAll takes no instance: use call for one worker');
  const size = byteLength(options.transactionHash ?? '');
  if (size > MAX_CALL_ALL_HASH) {
    const limit = `callAll takes at most ${MAX_CALL_ALL_HASH}, because it appends each worker's session`;
    throw new TypeError(`transactionHash has ${size} bytes: ${limit}`);
  }
  return call;
}

/**
 * Asks the router for all callees of the call's procedure, and sends a copy of the call to each.
 * @param {Call} call
 * @param {(call: Call) => Promise<any>} perform
 * @returns {Promise<Outcome[]>}
 */
async function callEach(call, perform) {
  const { signal } = call;
  call.begin();
  const find = new Call(call.serializer, FIND_CALLEES, [call.uri], { idempotent: true, signal }, call.timeout);
  const callees = await awaitCallees(perform(find));
  call.postpone(find.postponed);
  throwIfAborted(signal);
  const parts = callees.map((callee) => ({ ...callee, part: call.copyFor(callee.session) }));
  // One listener cancels the calls to all workers, because Node.js warns of a signal with many listeners.
  const onAbort = () => parts.forEach(({ part }) => part.cancel(abortReason(signal)));
  signal?.addEventListener('abort', onAbort);
  try {
    return await Promise.all(parts.map(async ({ instance, session, part }) => {
      try {
        return { instance, session, result: await perform(part) };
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
 * Awaits the router's list of a procedure's callees. It marks any CallError as notExecuted, because no callee was called yet.
 * @param {Promise<any>} answer
 * @returns {Promise<Callee[]>}
 */
async function awaitCallees(answer) {
  try {
    return await answer;
  } catch (error) {
    if (error instanceof CallError) error.notExecuted = true;
    throw error;
  }
}

module.exports = { CALL_ALL, callAll, callEach, callInstance, prepareCallAll };
