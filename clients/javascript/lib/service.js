// The class Service. index.d.ts documents its members.
'use strict';
const { AsyncLocalStorage } = require('node:async_hooks');
const { setTimeout: sleep } = require('node:timers/promises');
const { Call, publish } = require('./calls');
const { checkChoice, checkFunction, checkOptions, checkPayload, checkPositiveInteger, checkUri } = require('./checks');
const { Connection } = require('./connection');
const { SessionLostError, notConnected } = require('./errors');
const { Subscription } = require('./events');
const { Flag, settled, waitAny } = require('./flag');
const { Jobs } = require('./jobs');
const { LocalSession } = require('./local');
const { Procedure } = require('./procedures');
const { run, stoppingFlags } = require('./run');
const { readSettings } = require('./settings');

/** @import * as api from '..' */
/** @import { Session } from './session' */

const FIRST_BACKOFF = 100;
const MAX_BACKOFF = 2000;
// A stopped service refuses a call after this pause, so that a loop of calls cannot block the event loop.
const STOPPED_PAUSE = 100;

/** @implements {api.Service} */
class Service {
  #logger;
  #maxMessageSize;
  #connection;
  /** @type {import('./procedures').Current} */
  #current = new AsyncLocalStorage();
  /** @type {Map<string, Procedure>} */
  #procedures = new Map();
  /** @type {Map<string, Subscription>} */
  #subscriptions = new Map();
  /** @type {api.Job[]} */
  #declaredJobs = [];
  /** @type {Jobs | undefined} */
  #jobs;
  /** The open calls, streams and publications. @type {Set<Promise<unknown>>} */
  #requests = new Set();
  /** @type {Promise<void> | undefined} */
  #running;
  #ready = new Flag();
  #stopping = new Flag();
  /** True from the moment at which a stopping service begins to unregister. */
  #unregistered = false;
  /** Jobs and handlers have finished, and new calls are refused. */
  #closed = false;

  /** @param {api.ServiceOptions} options */
  constructor(options = {}) {
    if (typeof options !== 'object') throw new TypeError('Service takes an object, such as {address: "ws://host:8080/ws"}');
    const settings = readSettings(options, process.env);
    this.instance = settings.instance;
    this.#logger = settings.logger;
    this.#maxMessageSize = settings.maxMessageSize;
    this.#connection = new Connection(settings, (session) => this.#serve(session));
    stoppingFlags.set(this, this.#stopping);
  }

  get term() {
    const current = this.#current.getStore();
    if (!current) throw new Error('term is available only in a procedure handler or job of this Service');
    return current.term;
  }

  /** @returns {api.AutobahnSession | null} */
  get session() {
    return this.#connection.session?.autobahn ?? null;
  }

  get stopping() {
    return this.#stopping.isSet;
  }

  /**
   * @param {string} uri
   * @param {api.Handler} handler
   * @param {api.ProcedureOptions} options
   */
  procedure(uri, handler, options = {}) {
    checkFunction(handler);
    checkOptions(options, ['match', 'invoke', 'concurrency']);
    checkPositiveInteger('concurrency', options.concurrency);
    if (options.invoke !== undefined) checkChoice('invoke', options.invoke, ['single', 'first', 'last', 'roundrobin', 'random']);
    this.#declare(this.#procedures, new Procedure(uri, handler, options, this.#current, this.#logger));
  }

  /**
   * @param {string} topic
   * @param {api.EventHandler} handler
   * @param {api.SubscribeOptions} options
   */
  subscribe(topic, handler, options = {}) {
    checkFunction(handler);
    checkOptions(options, ['match', 'resume', 'onGap']);
    this.#declare(this.#subscriptions, new Subscription(topic, handler, options, this.#logger));
  }

  /** @param {api.Job} job */
  job(job) {
    checkFunction(job);
    this.#checkNotStarted();
    this.#declaredJobs.push(job);
  }

  /**
   * @param {string} uri
   * @param {any[]} args
   * @param {api.CallOptions} options
   */
  async call(uri, args = [], options = {}) {
    const call = new Call(uri, args, options);
    return this.#perform(call);
  }

  /**
   * @param {string} uri
   * @param {any[]} args
   * @param {api.CallOptions} options
   * @returns {AsyncGenerator<any, void>}
   */
  async *stream(uri, args = [], options = {}) {
    /** @type {any[]} */
    const items = [];
    const arrived = new Flag();
    const call = new Call(uri, args, options, (item) => {
      items.push(item);
      arrived.set();
    });
    const result = this.#perform(call);
    const ended = settled(result);
    try {
      while (items.length > 0 || !ended.isSet) {
        await waitAny([arrived, ended]);
        arrived.clear();
        yield* items.splice(0);
      }
      const last = await result;
      if (last !== null) yield last;
    } finally {
      call.canceled.set();
    }
  }

  /**
   * @param {string} topic
   * @param {any[]} args
   * @param {{kwargs?: api.Kwargs}} options
   */
  async publish(topic, args = [], options = {}) {
    checkUri(topic);
    checkOptions(options, ['kwargs']);
    checkPayload(args, options.kwargs ?? {});
    await this.#openRequest(() => publish(this.#connection, topic, args, options.kwargs));
  }

  /** @param {() => unknown} [main] */
  run(main) {
    return run([this], main);
  }

  start() {
    if (this.#running || this.stopping) throw new Error('a Service can be started only once');
    if (this.#declaredJobs.length > 0) {
      const [anchor] = this.#procedures.values();
      if (!anchor) throw new Error('a job needs a procedure, which names the WampService whose lease it takes');
      this.#jobs = new Jobs(this.#declaredJobs, anchor, this.#current, this.#stopping, this.#logger);
    }
    this.#running = this.#run();
  }

  ready() {
    return waitAny([this.#ready, this.#stopping]);
  }

  async stop() {
    this.#stopping.set();
    await this.#running;
  }

  async #run() {
    const connecting = this.#connection.run();
    // Calls are served until the jobs have returned, because no standby takes over before then.
    await (this.#jobs?.run() ?? waitAny([this.#stopping]));
    await this.#finishHandlers();
    this.#closed = true;
    this.#connection.shortenWaits();
    await Promise.allSettled(this.#requests);
    await this.#connection.leave();
    await connecting;
  }

  /** @param {Call} call */
  #perform(call) {
    return this.#openRequest(() => call.perform(this.#connection, (uri) => this.#localSession(uri)));
  }

  /**
   * Returns a session for a handler's call to a procedure that this service has unregistered, or undefined.
   * @param {string} uri
   */
  #localSession(uri) {
    if (!this.#unregistered) return undefined;
    const outer = this.#current.getStore();
    const procedure = this.#procedures.get(`exact ${uri}`);
    const inHandler = outer && 'procedure' in outer; // a job has its lease there
    return procedure && inHandler ? new LocalSession(procedure, outer.term, this.#maxMessageSize) : undefined;
  }

  async #finishHandlers() {
    this.#unregistered = true;
    for (const subscription of this.#subscriptions.values()) subscription.close();
    const session = this.#connection.session;
    if (session) await Promise.all([...this.#procedures.values()].map((procedure) => procedure.close(session)));
    await Promise.allSettled(this.#declarations().flatMap((declaration) => [...declaration.running]));
    while (session && session.invocations.size > 0) { // Autobahn sends an answer after its handler has returned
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
    /** @type {Map<string, string>} */
    const refusals = new Map();
    while (!this.stopping && !session.ended.isSet) {
      session.revoked.clear();
      const missing = this.#declarations().filter((declaration) => !declaration.isOpen(session));
      await Promise.all(missing.map((declaration) => this.#open(declaration, session, refusals)));
      if ([...this.#procedures.values()].every((procedure) => procedure.isOpen(session))) this.#jobs?.offer(session);
      if (missing.every((declaration) => declaration.isOpen(session))) {
        if (missing.length > 0) this.#logger.info(`ready (procedures: ${this.#procedures.size}, topics: ${this.#subscriptions.size})`);
        this.#ready.set();
        await waitAny([session.revoked, session.ended]);
        if (!session.ended.isSet) this.#logger.warn('the router has removed a registration or subscription');
        this.#ready.clear();
        this.#jobs?.offer(undefined);
      }
      await waitAny([session.ended], backoff);
      backoff = Math.min(2 * backoff, MAX_BACKOFF);
    }
  }

  /**
   * @param {Procedure | Subscription} declaration
   * @param {Session} session
   * @param {Map<string, string>} refusals those that were logged
   */
  async #open(declaration, session, refusals) {
    try {
      await declaration.open(session);
    } catch (/** @type {any} */ error) {
      if (error instanceof SessionLostError || refusals.get(declaration.action) === error.error) return;
      this.#logger.warn(`cannot ${declaration.action}, and will try again: ${error.message}`);
      refusals.set(declaration.action, error.error);
    }
  }

  #declarations() {
    return [...this.#subscriptions.values(), ...this.#procedures.values()];
  }

  /**
   * @template {Procedure | Subscription} T
   * @param {Map<string, T>} declared
   * @param {T} declaration
   */
  #declare(declared, declaration) {
    checkUri(declaration.uri, declaration.match);
    this.#checkNotStarted();
    const key = `${declaration.match} ${declaration.uri}`;
    if (declared.has(key)) throw new Error(`${declaration.uri} already has a handler`);
    declared.set(key, declaration);
  }

  #checkNotStarted() {
    if (this.#running) throw new Error('declare procedures, subscriptions and jobs before the Service is started');
  }

  /** Rejects a request of a service that is not started or has stopped. */
  async #refuse() {
    if (!this.#running) throw new Error('the Service is not started: use run(main) or start()');
    await sleep(STOPPED_PAUSE);
    throw notConnected('the service has stopped');
  }

  /**
   * Keeps the connection open until a request has ended.
   * @param {() => Promise<any>} begin
   */
  async #openRequest(begin) {
    if (!this.#running || this.#closed) await this.#refuse();
    const request = begin();
    this.#requests.add(request);
    try {
      return await request;
    } finally {
      this.#requests.delete(request);
    }
  }
}

module.exports = { Service };
