// Reads the partial results of a call.
//
// Unread results are queued. When the queue is half full, the session stops reading its socket if it can. A full queue fails the call.
'use strict';
const { Backlog } = require('./backlog');
const { toValue } = require('./calls');
const { CANCELED, CallError } = require('./errors');
const { Flag, settled, waitAny } = require('./flag');
const { throwIfAborted } = require('./signals');

/** @import { Call } from './calls' */

// The reason with which a streaming call is canceled when the program stops iterating over its results.
const READER_CLOSED = new CallError(CANCELED, ['the caller has canceled the call']);

/**
 * Returns a generator whose first next begins the call.
 * @param {() => Call} create is called at once, so that the arguments are encoded on entry
 * @param {(call: Call) => Promise<any>} perform
 * @param {number} limit the size limit of the backlog in bytes
 * @returns {AsyncGenerator<any, void>}
 */
function openStream(create, perform, limit) {
  /** @type {Call} */
  let call;
  try {
    call = create();
  } catch (error) {
    return failing(error);
  }
  const items = read(call, perform, limit);
  // Make return() and throw() cancel the call first. A generator queues them behind a pending next(), which in an idle stream never ends.
  for (const name of /** @type {const} */ (['return', 'throw'])) {
    const close = items[name].bind(items);
    items[name] = (/** @type {any} */ value) => {
      call.cancel(READER_CLOSED);
      return close(value);
    };
  }
  return items;
}

/**
 * @param {Call} call
 * @param {(call: Call) => Promise<any>} perform
 * @param {number} limit
 * @returns {AsyncGenerator<any, void>}
 */
async function* read(call, perform, limit) {
  const items = new Backlog(limit, call.serializer);
  const arrived = new Flag();
  call.onProgress = (message, data) => {
    if (items.full) {
      call.abort(new CallError(CANCELED, [`the reader of ${call.uri} is ${items.limit} behind (maxBacklog)`]));
      return;
    }
    items.push(null, data, message);
    arrived.set();
    if (items.halfFull) call.setReaderLagging(true);
  };
  const result = perform(call);
  const ended = settled(result);
  while (!call.canceled.isSet && (items.length > 0 || !ended.isSet)) {
    if (items.length === 0) {
      arrived.clear();
      await waitAny([arrived, ended]);
      continue;
    }
    throwIfAborted(call.signal); // an abort also discards the queued items of a call that has ended
    const item = toValue(/** @type {any[]} */ (items.pop().message));
    call.setReaderLagging(items.halfFull);
    yield item;
  }
  if (call.reason === READER_CLOSED) return;
  if (call.canceled.isSet) throw call.reason;
  const last = await result;
  if (last !== null) yield last;
}

/**
 * @param {unknown} error
 * @returns {AsyncGenerator<any, void>}
 */
async function* failing(error) {
  yield await Promise.reject(error);
}

module.exports = { openStream };
