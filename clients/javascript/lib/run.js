// The time from one start of a Service to its stop.
'use strict';
const { Connection } = require('./connection');
const { Deadlines } = require('./deadlines');
const { SessionLostError, notConnected } = require('./errors');
const { Subscription } = require('./events');
const { Counter, Flag, waitAny } = require('./flag');
const { Jobs } = require('./jobs');
const { fields } = require('./json');
const { LocalSession } = require('./local');
const { CALL } = require('./messages');
const { Procedure } = require('./procedures');
const { Publisher } = require('./publications');
const { scopes } = require('./scope');
const { sending } = require('./traces');

/** @import { Job } from '..' */
/** @import { Call } from './calls' */
/** @import { SubscriptionDeclaration } from './events' */
/** @import { ProcedureDeclaration } from './procedures' */
/** @import { Publication } from './publications' */
/** @import { Session } from './session' */
/** @import { Settings } from './settings' */

/**
 * What each run of a Service serves. The keys are match and URI.
 * @typedef {object} Declarations
 * @property {Map<string, ProcedureDeclaration>} procedures
 * @property {Map<string, SubscriptionDeclaration>} subscriptions
 * @property {Job[]} jobs
 */

const FIRST_BACKOFF = 100;
const MAX_BACKOFF = 2000;
// A stopped service refuses a call after this pause, so that a loop of calls cannot block the event loop.
const STOPPED_PAUSE = 100;

/** A Service has a new Run for each start. */
class Run {
  ready = new Flag();
  stopping = new Flag();
  /** The running handlers of procedures and events. */
  handlers = new Counter();
  /** The open calls, streams and publications. */
  requests = new Counter();
  deadlines = new Deadlines();
  /** Set by start. It settles when the service has stopped. @type {Promise<void> | undefined} */
  running;
  /** Whether the run has started and not yet stopped. */
  active = false;

  #publisher;
  /** @type {Map<string, Procedure>} */
  #procedures = new Map();
  /** @type {Subscription[]} */
  #subscriptions = [];
  /** @type {Jobs | undefined} */
  #jobs;
  /** True from the moment at which a stopping service begins to unregister. */
  #unregistered = false;
  /** Jobs and handlers have finished, and new calls are refused. */
  #closed = false;

  /** @param {Settings} settings */
  constructor(settings) {
    this.logger = settings.logger;
    this.losses = settings.losses;
    this.connection = new Connection(settings, (session) => this.#serve(session));
    this.#publisher = new Publisher(this.connection);
  }

  /** @param {Declarations} declared */
  start({ procedures, subscriptions, jobs }) {
    if (jobs.length > 0 && procedures.size === 0) {
      throw new Error('a job needs a procedure, which names the WampService whose lease it takes');
    }
    for (const [key, declaration] of procedures) this.#procedures.set(key, new Procedure(declaration, this));
    for (const declaration of subscriptions.values()) this.#subscriptions.push(new Subscription(declaration, this));
    if (jobs.length > 0) this.#jobs = new Jobs(jobs, this, this.stopping);
    this.active = true;
    this.running = this.#run();
  }

  /** @param {Call} call */
  call(call) {
    if (!this.running || this.#closed) return this.#refuse();
    return sending(call.uri, 'CLIENT', (trace) => call.perform(this, trace));
  }

  /** @param {Publication} publication */
  async publish(publication) {
    if (!this.running || this.#closed) await this.#refuse();
    this.requests.add();
    try {
      await sending(publication.topic, 'PRODUCER', (trace) => this.#publisher.publish(publication, trace));
    } finally {
      this.requests.done();
    }
  }

  /** Rejects a request of a service that is not started or has stopped. */
  async #refuse() {
    if (!this.running) throw new Error('the Service is not started: use run(main) or start()');
    await waitAny([], STOPPED_PAUSE);
    throw notConnected('the service has stopped');
  }

  async #run() {
    const connecting = this.connection.run();
    // Calls are served until the jobs have returned, because no standby takes over before then.
    await (this.#jobs?.run() ?? waitAny([this.stopping]));
    await this.#handOver();
    await this.#finishHandlers();
    this.#closed = true;
    this.connection.shortenWaits();
    await this.requests.idle();
    this.deadlines.close();
    await this.connection.leave();
    await connecting;
    this.active = false;
  }

  /** Serves on until a standby has taken over. Without one, the router answers at once. */
  async #handOver() {
    const session = this.connection.session;
    if (!session?.callees.size || session.abilities.roles.dealer?.features?.service_leave !== true) return;
    const { answer } = session.request(CALL, fields({}, 'wamp.service.leave'));
    await answer.catch(() => {}); // unregistering hands over too, with a longer pause
  }

  /**
   * Returns a session for a handler's call to a procedure that this service has unregistered, or undefined.
   * @param {string} uri
   */
  localSession(uri) {
    if (!this.#unregistered) return undefined;
    const outer = scopes.getStore();
    const procedure = this.#procedures.get(`exact ${uri}`);
    if (!procedure || outer?.owner !== this || !outer.inProcedure) return undefined;
    return new LocalSession(procedure, outer.term ?? 0, this.connection.maxMessageSize);
  }

  async #finishHandlers() {
    this.#unregistered = true;
    for (const subscription of this.#subscriptions) subscription.close();
    const session = this.connection.session;
    if (session) await Promise.all([...this.#procedures.values()].map((procedure) => procedure.close(session)));
    await this.handlers.idle();
    while (session && session.invocations.size > 0) { // those that the program has registered through Autobahn
      session.answered.clear();
      await waitAny([session.answered]);
    }
  }

  /**
   * Registers and subscribes everything, and again what the router has refused or removed.
   * @param {Session} session
   */
  async #serve(session) {
    let backoff = FIRST_BACKOFF;
    /** The URI of each handler's last refusal. @type {Map<object, string>} */
    const refusals = new Map();
    while (!this.stopping.isSet && !session.ended.isSet) {
      session.revoked.clear();
      const missing = [...this.#subscriptions, ...this.#procedures.values()].filter((handler) => !handler.isOpen(session));
      await Promise.all(missing.map((handler) => this.#open(handler, session, refusals)));
      this.#offer(session, refusals);
      if (missing.every((handler) => handler.isOpen(session))) {
        if (missing.length > 0) this.logger.info(`ready (procedures: ${this.#procedures.size}, topics: ${this.#subscriptions.length})`);
        this.ready.set();
        await waitAny([session.revoked, session.ended]);
        if (!session.ended.isSet) this.logger.warn('the router has removed a registration or subscription');
        this.ready.clear();
        this.#jobs?.offer(undefined, []);
      }
      await waitAny([session.ended], backoff);
      backoff = Math.min(2 * backoff, MAX_BACKOFF);
    }
  }

  /**
   * Lets the jobs ask for the lease of the first procedure that has one. They wait at a refused procedure that may have
   * one, because a later procedure may belong to another WampService, and the job would then run in two instances.
   * @param {Session} session
   * @param {Map<object, string>} refusals
   */
  #offer(session, refusals) {
    const procedures = [...this.#procedures.values()];
    const delayed = procedures.some((procedure) => !procedure.isOpen(session) && refusals.get(procedure) === 'wamp.error.unavailable');
    if (delayed) return;
    const candidates = procedures.filter((procedure) => !procedure.refusedWithoutLease);
    const refused = candidates.findIndex((procedure) => !procedure.isOpen(session));
    this.#jobs?.offer(session, refused < 0 ? candidates : candidates.slice(0, refused));
  }

  /**
   * @param {Procedure | Subscription} handler
   * @param {Session} session
   * @param {Map<object, string>} refusals
   */
  async #open(handler, session, refusals) {
    try {
      await handler.open(session);
    } catch (/** @type {any} */ error) {
      if (error instanceof SessionLostError || refusals.get(handler) === error.error) return;
      this.logger.warn(`cannot ${handler.action}, and will try again: ${error.message}`);
      refusals.set(handler, error.error);
    }
  }
}

module.exports = { Run };
