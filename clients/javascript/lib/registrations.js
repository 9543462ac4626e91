// Keeps the procedures of the function register registered in a session.
//
// They are independent of the Service's state and of its jobs: none names a lease, and a refused or revoked one delays nothing else. Each
// URI has at most one open request, because a router may give a new registration the id of the one that is ending.
'use strict';
const { SessionLostError, UNAVAILABLE } = require('./errors');
const { Counter, settled, waitAny } = require('./flag');
const { REGISTER, UNREGISTER } = require('./messages');
const { Procedure, registerOptions } = require('./procedures');
const { Throttle } = require('./warnings');

/** @import { CallError } from '..' */
/** @import { RegistrationDeclaration } from './register' */
/** @import { Run } from './run' */
/** @import { Request, Session } from './session' */

const RETRY_PAUSE = 1000;
const REVOKED_PAUSE = 100;
// A passing failure is not logged. One that lasts for this many attempts is, because routers also answer wamp.error.unavailable to a
// session that has reached limits.registrations.
const QUIET_ATTEMPTS = 5;
const NO_SUCH_REGISTRATION = 'wamp.error.no_such_registration';

/** The state of one declaration in the session. */
class Entry {
  /** The id of the registration, or 0. While it is not 0, the handler gets the invocations, even if the program has removed it. */
  id = 0;
  /** Whether a REGISTER or UNREGISTER is open. */
  pending = false;
  /** The router's latest refusal, until it accepts the procedure. @type {CallError | undefined} */
  refusal;
  /** The number of requests in a row that have failed, not counting refusals. */
  failures = 0;
  /** The timer of the next attempt. @type {ReturnType<typeof setTimeout> | undefined} */
  retry;
  /** It is created at the first call, which many of thousands of procedures never get. @type {Procedure | undefined} */
  procedure;

  /** @param {RegistrationDeclaration} declaration */
  constructor(declaration) {
    this.declaration = declaration;
  }
}

class Registrations {
  #declared;
  #session;
  #run;
  /** Maps "<match> <uri>" to its entry. A removed procedure has one only until the router has confirmed that. @type {Map<string, Entry>} */
  #entries = new Map();
  #openRequests = new Counter();
  #closed = false;
  #failureLog = new Throttle((line) => this.#run.logger.warn(line));

  /**
   * Sends REGISTER for each declared procedure.
   * @param {Map<string, RegistrationDeclaration>} declared by match and URI
   * @param {Session} session
   * @param {Run} run
   */
  constructor(declared, session, run) {
    this.#declared = declared;
    this.#session = session;
    this.#run = run;
    const answers = [...declared.values()].map((declaration) => this.#register(new Entry(declaration)));
    /** Resolves when the router has answered these first requests. It is undefined if there are none. */
    this.restored = answers.length > 0 ? Promise.all(answers).then(() => {}) : undefined;
    void waitAny([session.retired]).then(() => this.#forgetAll());
  }

  /** The number of URIs that are registered or have a request under way. */
  get size() {
    return this.#entries.size;
  }

  /**
   * Reports whether the session has a procedure. It throws the router's refusal.
   * @param {RegistrationDeclaration} declaration
   */
  isRegistered(declaration) {
    const entry = this.#entries.get(declaration.key);
    if (entry?.declaration !== declaration || this.#session.retired.isSet) return false;
    if (entry.id === 0 && entry.refusal) throw entry.refusal;
    return entry.id !== 0;
  }

  /**
   * Sends the request that is due for a URI, if any.
   * @param {string} key
   */
  update(key) {
    const entry = this.#entries.get(key);
    if (entry?.pending || this.#session.retired.isSet) return;
    clearTimeout(entry?.retry);
    const wanted = this.#closed ? undefined : this.#declared.get(key);
    if (entry?.id) {
      if (wanted && entry.declaration.handsOverTo(wanted)) this.#replaceHandler(entry, wanted);
      else if (entry.declaration !== wanted) void this.#unregister(entry);
    } else if (wanted && !this.#run.stopping.isSet) {
      void this.#register(entry?.declaration === wanted ? entry : new Entry(wanted));
    } else {
      this.#entries.delete(key);
    }
  }

  /** Unregisters all procedures, and waits for the router's answers. */
  async close() {
    this.#closed = true;
    for (const key of this.#entries.keys()) this.update(key);
    await waitAny([settled(this.#openRequests.idle()), this.#session.retired]);
  }

  /**
   * @param {Entry} entry
   * @param {RegistrationDeclaration} declaration
   */
  #replaceHandler(entry, declaration) {
    entry.declaration = declaration;
    entry.procedure = undefined;
    declaration.notify();
  }

  /** @param {Entry} entry */
  #register(entry) {
    const { key, uri, options } = entry.declaration;
    this.#entries.set(key, entry);
    const request = this.#session.request(REGISTER, [registerOptions(options), uri], ([, , id]) => this.#attach(entry, id));
    return this.#awaitAnswer(entry, request, (error) => this.#onRefused(entry, error));
  }

  /** @param {Entry} entry */
  #unregister(entry) {
    const request = this.#session.request(UNREGISTER, [entry.id], () => this.#detach(entry));
    return this.#awaitAnswer(entry, request, (error) => this.#onNotUnregistered(entry, error));
  }

  /**
   * Blocks further requests for the entry's URI until this one is answered, and then sends the next one that is due.
   * @param {Entry} entry
   * @param {Request} request
   * @param {(error: CallError) => void} onError
   */
  async #awaitAnswer(entry, request, onError) {
    entry.pending = true;
    this.#openRequests.add();
    try {
      await request.answer;
      entry.pending = false;
      entry.failures = 0;
      this.update(entry.declaration.key);
    } catch (/** @type {any} */ error) {
      entry.pending = false;
      if (!(error instanceof SessionLostError)) onError(error);
    } finally {
      this.#openRequests.done();
      entry.declaration.notify();
    }
  }

  /**
   * @param {Entry} entry
   * @param {number} id
   */
  #attach(entry, id) {
    entry.id = id;
    entry.refusal = undefined;
    entry.declaration.loggedRefusal = undefined;
    this.#session.callees.set(id, (message) => {
      entry.procedure ??= new Procedure(entry.declaration, this.#run);
      entry.procedure.begin(this.#session, message);
    });
    this.#session.onRevoked.set(id, () => this.#onRevoked(entry));
  }

  /** @param {Entry} entry */
  #detach(entry) {
    this.#session.callees.delete(entry.id);
    this.#session.onRevoked.delete(entry.id);
    entry.id = 0;
  }

  /**
   * @param {Entry} entry
   * @param {CallError} error
   */
  #onRefused(entry, error) {
    const { declaration } = entry;
    if (this.#closed || this.#declared.get(declaration.key) !== declaration) {
      this.update(declaration.key);
      return;
    }
    const line = `cannot register ${declaration.uri}, and will try again: ${error.message}`;
    if (error.error === UNAVAILABLE) {
      this.#countFailure(entry, line);
    } else {
      entry.refusal = error;
      if (declaration.loggedRefusal !== error.error) this.#run.logger.warn(line);
      declaration.loggedRefusal = error.error;
    }
    this.#retryAfter(entry, RETRY_PAUSE);
  }

  /**
   * @param {Entry} entry
   * @param {CallError} error
   */
  #onNotUnregistered(entry, error) {
    if (entry.id === 0 || error.error === NO_SUCH_REGISTRATION) { // the router has revoked the registration meanwhile
      this.#detach(entry);
      this.update(entry.declaration.key);
      return;
    }
    this.#countFailure(entry, `cannot unregister ${entry.declaration.uri}, and will try again: ${error.message}`);
    this.#retryAfter(entry, RETRY_PAUSE);
  }

  /** @param {Entry} entry */
  #onRevoked(entry) {
    this.#detach(entry);
    if (!this.#session.routerStopping.isSet) this.#failureLog.log(`the router has removed the registration of ${entry.declaration.uri}`);
    this.#retryAfter(entry, REVOKED_PAUSE);
  }

  /**
   * @param {Entry} entry
   * @param {string} line
   */
  #countFailure(entry, line) {
    entry.failures++;
    if (entry.failures === QUIET_ATTEMPTS) this.#failureLog.log(line);
  }

  /**
   * @param {Entry} entry
   * @param {number} pause in milliseconds
   */
  #retryAfter(entry, pause) {
    clearTimeout(entry.retry);
    if (!this.#session.retired.isSet) entry.retry = setTimeout(() => this.update(entry.declaration.key), pause);
  }

  #forgetAll() {
    for (const entry of this.#entries.values()) clearTimeout(entry.retry);
    this.#entries.clear();
    this.#session.onRevoked.clear();
  }
}

exports.Registrations = Registrations;
