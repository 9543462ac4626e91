// Tracks which run of an onSession step makes a subscription or registration, so that the next run replaces it.
'use strict';
const { platform } = require('./node/index');
const { scopes } = require('./scope');

/** @typedef {{run: () => unknown}} Step a function added with onSession */

/**
 * The run of a step that has made a subscription or registration.
 * @typedef {object} Origin
 * @property {Step | undefined} step undefined if it is unknown, as in a browser after the step's first await
 * @property {number} round a later run of a step has a higher round
 */

// All Services count their rounds together, because a step may subscribe through another Service.
let lastRound = 0;

/** Runs the steps of a Service. */
class StepRuns {
  #round = 0;
  /** The number of steps that have begun in the latest session, and have not ended. */
  #running = { count: 0 };

  /** The origin of a subscription or registration that is made now, or undefined outside the steps. */
  get origin() {
    const origin = scopes.getStore()?.origin;
    if (origin || platform.hasAsyncContext) return origin;
    return this.#running.count > 0 ? { step: undefined, round: this.#round } : undefined;
  }

  beginSession() {
    this.#running = { count: 0 };
    this.beginRound();
  }

  /** Makes the following runs replace what earlier ones have made. */
  beginRound() {
    this.#round = ++lastRound;
  }

  /** @param {Step} step */
  async run(step) {
    const running = this.#running;
    running.count++;
    try {
      await scopes.run({ ...scopes.getStore(), origin: { step, round: this.#round } }, () => step.run.call(null));
    } finally {
      running.count--;
    }
  }
}

/**
 * Reports whether two functions come from the same code. Bound functions all have the same text, and differ only in their names.
 * @param {Function} a
 * @param {Function} b
 */
function hasSameCode(a, b) {
  return a.name === b.name && String(a) === String(b);
}

/**
 * Returns the first of a URI's declarations that another run of the same step has made. One of an earlier run takes precedence.
 * @template {{origin?: Origin, handler: Function}} Declaration
 * @param {Iterable<Declaration>} declarations
 * @param {Origin | undefined} origin
 * @param {Function} [handler] the new declaration's, if a URI can have several
 * @returns {{repeated?: Declaration, overtaken: boolean}} overtaken is true if a later run has made it, so that it must stay
 */
function findRepeated(declarations, origin, handler) {
  if (!origin) return { overtaken: false };
  let later;
  for (const declaration of declarations) {
    const other = declaration.origin;
    if (!other) continue;
    // Without a known step, any part of the page may have subscribed while a step waited. A step repeats its handler's code.
    const isSameStep = other.step && origin.step ? other.step === origin.step : !handler || hasSameCode(declaration.handler, handler);
    if (!isSameStep) continue;
    if (other.round < origin.round) return { repeated: declaration, overtaken: false };
    if (other.round > origin.round) later ??= declaration;
  }
  return { repeated: later, overtaken: later !== undefined };
}

exports.StepRuns = StepRuns;
exports.findRepeated = findRepeated;
