// Delays the repeats of a move until their new session is prepared.
//
// A callee may rely on what a session does first: its registrations, its subscriptions and the steps of onSession. So the
// repeats wait for these. Later calls of the same procedures wait behind the repeats, unless a step makes them. All other
// requests pass, since a step may depend on them. A call that cannot wait any longer releases itself and all earlier ones,
// which keeps their order.
//
// The repeats from a router before 0.10.0 have the empty prefix, so a later call of another URI may or may not belong to
// their procedure. Such a call releases the repeats and follows them: it neither waits for a step nor overtakes them.
'use strict';
const { Flag, waitAny } = require('./flag');
const { platform } = require('./node/index');

const MAX_HOLD = 1000;
// A call waits at most this part of its remaining timeout.
const MAX_SHARE = 0.25;

/** The calls that wait in one session. None does before begin. */
class Hold {
  #until = -Infinity;
  /** @type {ReturnType<typeof setTimeout> | undefined} */
  #timer;
  /** Those of the calls that are not released, the oldest first. @type {Set<Flag>} */
  #turns = new Set();
  /** The number of calls that have not left wait, by URI. @type {Map<string, number>} */
  #uris = new Map();
  /** What the URIs of each pattern among the repeats begin with. @type {Set<string>} */
  #prefixes = new Set();
  /** Has a value in the steps. It is not the storage of scope.js, so that end can disable it. */
  #inStep = platform.createStorage();

  get #active() {
    return performance.now() < this.#until;
  }

  begin() {
    this.#until = performance.now() + MAX_HOLD;
    this.#timer = setTimeout(() => this.end(), MAX_HOLD); // a step may last as long as the session
  }

  /** Releases all calls. */
  end() {
    this.#until = -Infinity;
    clearTimeout(this.#timer);
    for (const turn of this.#turns) turn.set();
    this.#turns.clear();
    this.#inStep.disable?.();
  }

  /**
   * Runs a step so that its calls pass. It uses the storage only where that matters, because an enabled one slows all promises down.
   * @param {() => unknown} step
   */
  runExempt(step) {
    return this.#active ? this.#inStep.run(true, step) : step();
  }

  /**
   * Reports whether a call has to wait.
   * @param {string} uri
   * @param {boolean} handedBack
   */
  delays(uri, handedBack) {
    if (handedBack && this.#active) return true;
    if (this.#uris.size === 0 || this.#inStep.getStore()) return false;
    return this.#uris.has(uri) || [...this.#prefixes].some((prefix) => uri.startsWith(prefix));
  }

  /**
   * Resolves when a call may be sent, and not before the calls that began to wait earlier.
   * @param {string} uri
   * @param {number} deadline
   * @param {Flag} canceled ends the wait
   * @param {unknown} prefix the detail x_prefix with which the router has handed the call back
   */
  async wait(uri, deadline, canceled, prefix) {
    if (typeof prefix === 'string') this.#prefixes.add(prefix);
    const now = performance.now();
    const mayBeUnrelated = prefix === undefined && this.#prefixes.has('') && !this.#uris.has(uri);
    const patience = mayBeUnrelated ? 0 : Math.min(this.#until - now, (deadline - now) * MAX_SHARE);
    const turn = new Flag();
    this.#turns.add(turn);
    this.#count(uri, 1);
    const timer = patience > 0 ? setTimeout(() => this.#release(turn), patience) : undefined;
    if (!timer) this.#release(turn);
    await waitAny([turn, canceled]);
    clearTimeout(timer);
    this.#turns.delete(turn);
    void Promise.resolve().then(() => this.#count(uri, -1)); // right before its task goes on, so that no new call overtakes it
  }

  /**
   * @param {string} uri
   * @param {number} change
   */
  #count(uri, change) {
    const count = (this.#uris.get(uri) ?? 0) + change;
    if (count > 0) this.#uris.set(uri, count);
    else this.#uris.delete(uri);
  }

  /** @param {Flag} last */
  #release(last) {
    for (const turn of this.#turns) {
      if (last.isSet) return;
      this.#turns.delete(turn);
      turn.set();
    }
  }
}

module.exports = { Hold };
