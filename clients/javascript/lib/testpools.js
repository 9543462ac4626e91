// Calls to specific workers in the test client. A callee's session id is its 1-based position among the callees of its URI.
'use strict';
const { FIND_CALLEES } = require('./calls');
const { ApplicationError, CallError, NO_AVAILABLE_CALLEE, NO_SUCH_PROCEDURE } = require('./errors');
const { Procedure } = require('./procedures');

/** @import { Call } from './calls' */
/** @import { Run } from './run' */
/** @typedef {{instance: string, procedure: Procedure}} TestCallee */

/**
 * Returns the procedure that gets a call, or throws CallError. A call that names no callee goes to the last one.
 * @param {Call} call
 * @param {(uri: string) => TestCallee[]} calleesOf
 * @param {Run} run
 */
function chooseProcedure(call, calleesOf, run) {
  if (call.uri === FIND_CALLEES) return listing(calleesOf, run);
  const callees = calleesOf(call.uri);
  if (callees.length === 0) throw new CallError(NO_SUCH_PROCEDURE, [withoutCallee(call.uri)], {}, true);
  const chosen = call.instance === undefined
    ? callees[(call.callee ?? callees.length) - 1]
    : callees.find(({ instance }) => instance === call.instance);
  if (!chosen) throw new CallError(NO_AVAILABLE_CALLEE, [`no callee of ${call.uri} is the instance ${call.instance}`], {}, true);
  return chosen.procedure;
}

/**
 * Returns a procedure that simulates the router's wamp.registration.find_callees.
 * @param {(uri: string) => TestCallee[]} calleesOf
 * @param {Run} run
 */
function listing(calleesOf, run) {
  /** @param {string[]} args */
  function handler([uri]) {
    const callees = calleesOf(uri);
    if (callees.length === 0) throw new ApplicationError(NO_SUCH_PROCEDURE, [withoutCallee(uri)]);
    return callees.map(({ instance }, i) => ({ instance, session: i + 1 }));
  }
  return new Procedure({ uri: FIND_CALLEES, match: 'exact', handler, options: {} }, run);
}

/** @param {string} uri */
function withoutCallee(uri) {
  return `${uri} has no handler and no stand-in`;
}

module.exports = { chooseProcedure };
