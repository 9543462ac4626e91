// Runs the hooks of Service.use around a handler.
'use strict';

/** @import { Hook, Incoming } from '..' */

function ignore() {}

/**
 * Runs handle inside the hooks, and resolves with its result. A hook can replace an error but cannot suppress it, because there would be no
 * result.
 * @template T
 * @param {readonly Hook[]} hooks the outermost one first
 * @param {Incoming} incoming
 * @param {() => T | Promise<T>} handle validates the arguments and runs the handler
 * @returns {Promise<T | undefined>} undefined for an event that a hook has skipped
 */
async function runHooks([hook, ...inner], incoming, handle) {
  if (!hook) return handle();
  /** The result of the latest call of next. @type {Promise<T | undefined> | undefined} */
  let outcome;
  let returned = false;
  function next() {
    outcome = returned ? Promise.reject(new Error('next was called after its hook had returned')) : runHooks(inner, incoming, handle);
    const ended = outcome.then(ignore);
    ended.catch(ignore); // avoids an unhandled rejection if the hook does not await next()
    return ended;
  }
  try {
    await hook(incoming, next);
  } finally {
    returned = true;
  }
  if (!outcome && incoming.kind === 'call') throw new Error(`the hook ${hook.name || 'without a name'} has returned without calling next`);
  return outcome;
}

/**
 * Returns the fields of an Incoming that describe its sender.
 * @param {'caller' | 'publisher'} role
 * @param {Pick<Incoming, 'attributes' | 'details'>} message
 */
function sender(role, { attributes, details }) {
  return { authid: details[`${role}_authid`], authrole: details[`${role}_authrole`], attributes, details };
}

module.exports = { runHooks, sender };
