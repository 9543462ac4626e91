// The function register, which adds a procedure to a Service at any time. index.d.ts documents it.
'use strict';
const { CANCELED, CallError, markStopError } = require('./errors');
const { Flag, waitAny } = require('./flag');

/** @import { Hook, ProcedureOptions, Registration } from '..' */
/** @import { CalledHandler } from './procedures' */
/** @import { Run } from './run' */
/** @import { Origin } from './steps' */

// The key of the method of Service that implements register. It is a symbol, so that it cannot collide with a method of a subclass.
const ADD_PROCEDURE = Symbol('register');

/** A procedure that the program has added with register. It outlives sessions and runs. */
class RegistrationDeclaration {
  /** True once the program has called unregister. */
  removed = false;
  /** The run of an onSession step that has added the procedure. @type {Origin | undefined} */
  origin;
  /** The procedure with which a later run of that step has replaced this one. @type {RegistrationDeclaration | undefined} */
  successor;
  /** The error URI of the refusal that was logged last. An accepted REGISTER resets it. @type {string | undefined} */
  loggedRefusal;
  #changed = new Flag();

  /**
   * @param {string} key the match and URI
   * @param {string} uri
   * @param {CalledHandler} handler
   * @param {ProcedureOptions} options
   * @param {Hook[]} hooks
   */
  constructor(key, uri, handler, { match, invoke, concurrency, args, kwargs, returns }, hooks) {
    this.key = key;
    this.uri = uri;
    this.match = match ?? 'exact';
    this.handler = handler;
    // The options are copied, because a program may fill the same object for its next procedure.
    this.options = { match, invoke, concurrency, args, kwargs, returns };
    this.hooks = hooks;
  }

  /**
   * Reports whether another declaration can take over this one's registration at the router.
   * @param {RegistrationDeclaration} other
   */
  handsOverTo({ options }) {
    return this.successor !== undefined && options.invoke === this.options.invoke && options.concurrency === this.options.concurrency;
  }

  /** Makes the callers of ready check again. */
  notify() {
    this.#changed.set();
    this.#changed.clear();
  }

  /**
   * Implements Registration.ready. An ignored promise does not end the process: a refusal is logged, and the program itself has caused a
   * removal or stop.
   * @param {() => Run} latestRun
   */
  ready(latestRun) {
    const accepted = this.#awaitAcceptance(latestRun);
    accepted.catch(() => {});
    return accepted;
  }

  /**
   * @param {() => Run} latestRun
   * @returns {Promise<void>}
   */
  async #awaitAcceptance(latestRun) {
    for (;;) {
      if (this.successor) return this.successor.#awaitAcceptance(latestRun);
      const run = latestRun();
      if (this.removed) throw new CallError(CANCELED, [`${this.uri} was unregistered`], {}, true);
      if (run.stopping.isSet) throw markStopError(new CallError(CANCELED, [`the service of ${this.uri} has stopped`], {}, true));
      if (run.isRegistered(this)) return undefined;
      await waitAny([this.#changed, run.stopping]);
    }
  }
}

/**
 * @param {any} service
 * @param {string} uri
 * @param {CalledHandler} handler
 * @param {ProcedureOptions} options
 * @returns {Registration}
 */
function register(service, uri, handler, options = {}) {
  if (!service?.[ADD_PROCEDURE]) throw new TypeError('register takes a Service as its first argument');
  return service[ADD_PROCEDURE](uri, handler, options);
}

exports.ADD_PROCEDURE = ADD_PROCEDURE;
exports.RegistrationDeclaration = RegistrationDeclaration;
exports.register = register;
