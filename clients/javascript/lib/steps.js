// Tracks which run of an onSession step makes a subscription or registration, so that the next run replaces it.
'use strict';
const { register } = require('./register');
const { scopes } = require('./scope');

/** @import { Service, Setup } from '..' */
/** @typedef {{run: (setup?: any) => unknown, service: Service}} Step a function added with onSession */

/**
 * One run of a step.
 * @typedef {object} Origin
 * @property {Step} step
 * @property {number} round a later run has a higher round
 */

let lastRound = 0;

/** Returns the run to which a subscription or registration that is made now belongs, or undefined. */
function currentOrigin() {
  return scopes.getStore()?.step?.origin;
}

/**
 * Calls action as a part of origin, until its promise, if any, settles. In a browser, its first await ends that.
 * @template R
 * @param {Origin} origin
 * @param {() => R} action
 * @returns {R}
 */
function runAs(origin, action) {
  /** Timers and promises inherit this object, so clearing it ends the run for them too. @type {{origin?: Origin}} */
  const step = { origin };
  const end = () => delete step.origin;
  /** @type {any} */
  let result;
  try {
    result = scopes.run({ ...scopes.getStore(), step }, action);
    return result;
  } finally {
    if (result instanceof Promise) result.then(end, end);
    else end();
  }
}

/** @param {Step} step */
function runStep(step) {
  const origin = { step, round: ++lastRound };
  /** @type {Setup} */
  const setup = {
    subscribe: (topic, handler, options) => runAs(origin, () => step.service.subscribe(topic, handler, options)),
    register: (/** @type {string} */ uri, /** @type {any} */ handler, /** @type {any} */ options) => (
      runAs(origin, () => register(step.service, uri, handler, options))
    ),
  };
  // A function such as load(page = 1) must not get the setup for its optional parameter.
  return runAs(origin, () => Promise.resolve(step.run.length > 0 ? step.run.call(null, setup) : step.run.call(null)));
}

/**
 * Returns the first of a URI's declarations that another run of the same step has made. One of an earlier run takes precedence.
 * @template {{origin?: Origin}} Declaration
 * @param {Iterable<Declaration>} declarations
 * @param {Origin | undefined} origin
 * @returns {{repeated?: Declaration, overtaken: boolean}} overtaken is true if a later run has made it, so that it must stay
 */
function findRepeated(declarations, origin) {
  if (!origin) return { overtaken: false };
  let later;
  for (const declaration of declarations) {
    const other = declaration.origin;
    if (other?.step !== origin.step) continue;
    if (other.round < origin.round) return { repeated: declaration, overtaken: false };
    if (other.round > origin.round) later ??= declaration;
  }
  return { repeated: later, overtaken: later !== undefined };
}

module.exports = { currentOrigin, findRepeated, runStep };
