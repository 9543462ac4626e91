// The async context of the running handler or job. One storage serves all Services, so that a trace passes from one to another.
'use strict';
const { platform } = require('./node/index');

/**
 * @typedef {object} Scope
 * @property {object} [owner] the Run, in its procedure handlers and jobs
 * @property {number} [term] the fencing token, in a procedure handler or job
 * @property {boolean} [inProcedure]
 * @property {JobScope} [job]
 * @property {{readsStopping: boolean}} [main] in the main function of run
 * @property {{origin?: import('./steps').Origin}} [step] in a step of onSession; it has an origin until the step returns
 * @property {import('./traces').TraceOptions} [trace] the trace context that calls and publications inherit
 */

/**
 * The async context of a running background job.
 * @typedef {object} JobScope
 * @property {import('..').Lease} lease
 * @property {import('./flag').Flag} finish set when the job has to return
 * @property {import('./flag').Flag} returned
 * @property {import('./progress').Progress} progress
 */

/** @type {{getStore(): Scope | undefined, run<R>(scope: Scope, action: () => R): R}} */
const scopes = platform.createStorage();

module.exports = { scopes };
