// The test client. testing.d.ts documents its members.
'use strict';
const { CALL_ALL, callEach, prepareCallAll } = require('./addressed');
const { ATTRIBUTE_OPTIONS, admitsAttributes, attributeIn, toAttributeOptions } = require('./audiences');
const { Call, DEFAULT_TIMEOUT } = require('./calls');
const { checkFunction, checkOptions, checkUri, encodeArguments } = require('./checks');
const { RESERVED_IN_EVENTS, copyCustom } = require('./custom');
const { handleEvent } = require('./events');
const { Flag, settled, waitAny } = require('./flag');
const { HeldLease } = require('./jobs');
const { LimitedProcedure } = require('./limited');
const { LocalSession } = require('./local');
const { EVENT, PUBLISH } = require('./messages');
const { encodeMessage } = require('./payloads');
const { Procedure } = require('./procedures');
const { Run } = require('./run');
const { scopes } = require('./scope');
const { Service, replaceRun } = require('./service');
const { runStep } = require('./steps');
const { openStream } = require('./streams');
const { Tenure } = require('./tenure');
const { chooseProcedure } = require('./testpools');
const { sending } = require('./traces');

/** @import * as api from '../testing' */
/** @import { Handler } from '..' */
/** @import { SubscriptionDeclaration } from './events' */
/** @import { ProcedureDeclaration } from './procedures' */
/** @import { Publication } from './publications' */
/** @import { Declarations } from './run' */
/** @import { Settings } from './settings' */
/** @import { Step } from './steps' */
/** @import { TestCallee } from './testpools' */
/** @typedef {{topic: string, position: string, data: import('./serializer').Received}} Delivered */

const MATCHES = ['exact', 'prefix', 'wildcard'];

/** A run without a connection, whose calls and publications stay in the process. */
class TestRun extends Run {
  showsCauses = true;
  /** @type {api.Published[]} */
  published = [];
  /** Maps each URI to the mock handlers that the test has added with standIn, oldest first. @type {Map<string, TestCallee[]>} */
  standIns = new Map();
  /** The history of all topics. A position is the number of events so far. @type {Delivered[]} */
  history = [];
  /**
   * Maps each job's subscription to a promise that settles when its latest event is processed.
   * @type {Map<SubscriptionDeclaration, Promise<unknown>>}
   */
  readers = new Map();
  readerAdded = new Flag();
  /** The default term of calls, jobs, loads and saves. */
  term = 1;
  /** The errors not yet thrown to the test, from onSession callbacks and from handlers of the Service's own events. @type {unknown[]} */
  failures = [];
  /** Maps "<match> <uri>" to the procedure. @type {Map<string, Procedure>} */
  #procedures = new Map();
  /** The onSession callbacks that have begun. @type {Map<Step, Promise<unknown>>} */
  #startedCallbacks = new Map();
  /** Settles when the handlers have processed the Service's own events. @type {Promise<unknown>} */
  #ownEvents = Promise.resolve();

  /**
   * @param {Settings} settings
   * @param {Declarations} declared
   * @param {api.TestClientOptions} options
   */
  constructor(settings, declared, { realistic = false, serviceAttributes = {} }) {
    super(settings, declared, () => {});
    this.settings = settings;
    this.declared = declared;
    this.realistic = realistic;
    this.serviceAttributes = serviceAttributes;
    this.active = true;
    for (const [key, declaration] of [...declared.procedures, ...declared.registrations]) this.#addProcedure(key, declaration);
    this.timeline.change(true);
    this.ready.set();
  }

  /**
   * @param {string} key
   * @param {ProcedureDeclaration} declaration
   */
  #addProcedure(key, declaration) {
    const Kind = this.realistic ? LimitedProcedure : Procedure;
    this.#procedures.set(key, new Kind(declaration, this));
  }

  /** @param {string} key */
  updateRegistration(key) {
    const declaration = this.declared.registrations.get(key);
    if (declaration) this.#addProcedure(key, declaration);
    else this.#procedures.delete(key);
  }

  isChosen() {
    return this.timeline.active;
  }

  isRegistered() {
    return true;
  }

  /**
   * Returns a list with the Service's own procedure that matches uri, or an empty list.
   * @param {string} uri
   * @returns {TestCallee[]}
   */
  ownCallees(uri) {
    const procedure = this.#procedures.get(`exact ${uri}`)
      ?? [...this.#procedures.values()].filter((each) => matches(each, uri)).sort(byPrecedence)[0];
    return procedure ? [{ instance: this.settings.instance, procedure }] : [];
  }

  /**
   * @param {Call} call
   * @param {(uri: string) => TestCallee[]} calleesOf
   * @param {object} details
   */
  async invoke(call, calleesOf, details) {
    const procedure = chooseProcedure(call, calleesOf, this);
    const { connection, deadlines, requests } = this;
    const named = procedure.match === 'exact' ? details : { ...details, procedure: call.uri };
    const localSession = () => new LocalSession(procedure, named, this.serializer, connection.maxMessageSize);
    try {
      const caller = { connection, deadlines, requests, localSession };
      return await sending(call.uri, { kind: 'CLIENT', connection }, (trace) => call.perform(caller, trace));
    } finally {
      if (!requests.busy) deadlines.close(); // the timer would keep a test alive that does not call close
    }
  }

  /** @param {Call} call */
  call(call) {
    return this.invoke(call, (uri) => this.standIns.get(uri) ?? this.ownCallees(uri), { _term: scopes.getStore()?.term ?? this.term });
  }

  /** @param {Call} call */
  callAll(call) {
    return callEach(call, (each) => this.call(each));
  }

  /** @param {Publication} publication */
  async publish({ topic, options, custom, payload }) {
    try {
      const sent = { ...options, ...custom };
      const [, , , , args = [], kwargs = {}] = this.serializer.decode(this.#transmit(PUBLISH, [sent, topic], payload));
      this.published.push({ topic, args, kwargs, options: sent });
    } catch (/** @type {any} */ error) {
      throw error.forCaller();
    }
    const addressed = Object.keys(options).some((name) => name !== 'retain' && name !== 'exclude_me' && !attributeIn(name));
    if (!this.realistic || addressed || !admitsAttributes(options, this.serviceAttributes)) return;
    const event = this.store(topic, { ...custom }, payload);
    if (options.exclude_me !== false) return;
    const earlier = this.#ownEvents;
    this.#ownEvents = this.inTurn(earlier, () => this.passToHandlers(event)).catch((error) => this.failures.push(error));
  }

  /**
   * Adds an event to the history, and passes it to the reading jobs.
   * @param {string} topic
   * @param {object} fromPublisher the EVENT details with the publisher's identity and custom options
   * @param {import('./payloads').Payload} payload
   */
  store(topic, fromPublisher, payload) {
    const position = String(this.history.length + 1);
    const details = { topic, _position: position, ...fromPublisher };
    const event = { topic, position, data: this.#transmit(EVENT, [1, details], payload) };
    this.history.push(event);
    for (const reader of this.readers.keys()) this.passToReader(reader, event);
    return event;
  }

  /**
   * Returns a message as it would arrive. It throws PayloadError.
   * @param {number} type
   * @param {unknown[]} fields
   * @param {import('./payloads').Payload} payload
   */
  #transmit(type, fields, payload) {
    return this.serializer.asReceived(encodeMessage(this.settings, type, 1, fields, payload));
  }

  /**
   * Runs handle as an event that arrives now, in its place among the changes of Service.active.
   * @template T
   * @param {Promise<unknown> | undefined} earlier has to resolve first
   * @param {() => Promise<T>} handle
   */
  async inTurn(earlier, handle) {
    const { timeline } = this;
    const period = timeline.addEvent();
    try {
      if (earlier) await earlier;
      while (!period.begun) await waitAny([timeline.changed]);
      return await handle();
    } finally {
      timeline.finishEvent(period);
    }
  }

  /** @param {Delivered} event */
  passToHandlers(event) {
    const handlers = [...this.declared.subscriptions].filter((declaration) => matches(declaration, event.topic));
    return Promise.all(handlers.map((declaration) => pass(this.serializer, declaration, event)));
  }

  /** Runs the onSession callbacks that have not begun, and waits for all. */
  async runSessionCallbacks() {
    for (const step of this.declared.sessionCallbacks) {
      if (this.#startedCallbacks.has(step)) continue;
      this.#startedCallbacks.set(step, Promise.resolve().then(() => runStep(step)).catch((error) => this.failures.push(error)));
    }
    await Promise.all(this.#startedCallbacks.values());
    this.#throwFailure();
  }

  /** Waits until handlers and reading jobs have processed all events, also those that they publish meanwhile. */
  async finishEvents() {
    let stored;
    do {
      stored = this.history.length;
      await Promise.all([this.#ownEvents, ...this.readers.values()]);
    } while (stored < this.history.length);
    this.#throwFailure();
  }

  #throwFailure() {
    if (this.failures.length > 0) throw this.failures.splice(0)[0];
  }

  /** @param {SubscriptionDeclaration} declaration */
  follow(declaration) {
    const from = /^\d+$/.test(declaration.position ?? '') ? Number(declaration.position) : this.history.length;
    this.readers.set(declaration, Promise.resolve().then(() => declaration.onPosition?.(String(from))));
    for (const event of this.history.slice(from)) this.passToReader(declaration, event);
    this.readerAdded.set();
    return () => void this.readers.delete(declaration);
  }

  /**
   * @param {SubscriptionDeclaration} declaration
   * @param {Delivered} event
   */
  passToReader(declaration, event) {
    const earlier = this.readers.get(declaration);
    if (!earlier || !matches(declaration, event.topic)) return;
    this.readers.set(declaration, earlier.then(() => pass(this.serializer, declaration, event)));
  }
}

/** @implements {api.TestClient} */
class TestClient {
  #run;
  #restore;
  /** @type {Set<api.RunningJobs>} */
  #jobs = new Set();
  #closed = false;
  /** @type {Tenure | undefined} */
  #tenure;
  /** Settles when the first load of whileActive has ended, or the test has replaced it. @type {Promise<void> | undefined} */
  #firstLoad;

  /**
   * @param {any} service
   * @param {api.TestClientOptions} options
   */
  constructor(service, options = {}) {
    checkOptions(options, ['realistic', 'serviceAttributes']);
    if (!(service instanceof Service)) throw new TypeError('TestClient takes a Service');
    const { replacement, restore } = replaceRun(service, (settings, declared) => new TestRun(settings, declared, options));
    this.#run = replacement;
    this.#restore = restore;
    this.published = this.#run.published;
  }

  get active() {
    return this.#run.timeline.latest.active === true;
  }

  set active(active) {
    this.#run.timeline.change(Boolean(active));
  }

  async takeOver({ term = this.#run.term } = {}) {
    const run = this.#run;
    run.term = term;
    this.#firstLoad ??= Promise.resolve();
    if (run.declared.whileActive && !this.#tenure) {
      run.timeline.change(undefined);
      while (run.timeline.delaysLoad && !run.timeline.active) await waitAny([run.timeline.changed]);
      const tenure = new Tenure(run.declared.whileActive, term, run);
      this.#tenure = tenure;
      await waitAny([tenure.loaded, tenure.ended]);
      if (!tenure.loaded.isSet) await this.losePlace();
    }
    this.active = true;
  }

  handOver() {
    return this.#endTenure(true);
  }

  losePlace() {
    return this.#endTenure(false);
  }

  /** @param {boolean} saves */
  async #endTenure(saves) {
    const { timeline } = this.#run;
    const tenure = this.#tenure;
    this.#firstLoad ??= Promise.resolve();
    this.#tenure = undefined;
    if (!saves) timeline.interrupt();
    this.active = false;
    while (timeline.delayed) await waitAny([timeline.changed]);
    if (!tenure) return;
    tenure.term = this.#run.term;
    if (saves) tenure.save();
    else tenure.drop();
    await waitAny([tenure.ended]);
    if (tenure.failure) throw tenure.failure.error;
  }

  /** Runs the first load of whileActive. The constructor cannot, because the test adds its stand-ins afterwards. */
  #loadOnce() {
    if (!this.#firstLoad && this.active) this.#firstLoad = this.takeOver();
    return this.#firstLoad;
  }

  async settle() {
    if (this.#run.declared.whileActive) await this.#loadOnce();
    if (this.#run.realistic) await this.#run.runSessionCallbacks();
    await this.#run.finishEvents();
  }

  /**
   * @param {string} uri
   * @param {Handler} handler
   * @param {api.StandInOptions} options
   */
  standIn(uri, handler, { instance = '' } = {}) {
    checkUri(uri);
    checkFunction(handler);
    const others = this.#run.standIns.get(uri)?.filter((callee) => callee.instance !== instance) ?? [];
    const procedure = new Procedure({ uri, match: 'exact', handler, options: {} }, this.#run);
    this.#run.standIns.set(uri, [...others, { instance, procedure }]);
  }

  /**
   * @param {string} uri
   * @param {readonly any[]} args
   * @param {api.TestCallOptions} options
   * @returns {Promise<any>}
   */
  async call(uri, args = [], { caller, term = this.#run.term, ...options } = {}) {
    return this.#invoke(new Call(this.#run.serializer, uri, args, options, DEFAULT_TIMEOUT), caller, term);
  }

  /**
   * @param {string} uri
   * @param {readonly any[]} args
   * @param {api.TestCallOptions} options
   */
  [CALL_ALL](uri, args, { caller, term = this.#run.term, ...options }) {
    return callEach(prepareCallAll(this.#run.serializer, uri, args, options), (each) => this.#invoke(each, caller, term));
  }

  /**
   * @param {string} uri
   * @param {readonly any[]} args
   * @param {api.TestCallOptions} options
   */
  stream(uri, args = [], { caller, term = this.#run.term, ...options } = {}) {
    const { maxBacklog, serializer } = this.#run;
    return openStream(() => new Call(serializer, uri, args, options, null), (call) => this.#invoke(call, caller, term), maxBacklog);
  }

  /**
   * @param {Call} call
   * @param {api.Identity | undefined} caller
   * @param {number} term
   */
  async #invoke(call, caller, term) {
    if (this.#run.declared.whileActive) await this.#loadOnce();
    if (this.#run.realistic) await this.#run.runSessionCallbacks();
    this.#run.timeline.hurry();
    return this.#run.invoke(call, (uri) => this.#run.ownCallees(uri), { _term: term, ...disclose('caller', caller) });
  }

  /**
   * @param {string} topic
   * @param {readonly any[]} args
   * @param {api.DeliverOptions} options
   */
  async deliver(topic, args = [], options = {}) {
    checkUri(topic);
    checkOptions(options, ['kwargs', 'publisher', 'custom', ...ATTRIBUTE_OPTIONS]);
    const custom = copyCustom(options.custom, RESERVED_IN_EVENTS);
    const run = this.#run;
    const payload = encodeArguments(run.serializer, args, options.kwargs);
    return run.inTurn(run.declared.whileActive && this.#loadOnce(), async () => {
      if (run.realistic) await run.runSessionCallbacks();
      if (!admitsAttributes(toAttributeOptions(options), run.serviceAttributes)) return String(run.history.length);
      const event = run.store(topic, { ...custom, ...disclose('publisher', options.publisher) }, payload);
      await Promise.all([run.passToHandlers(event), ...run.readers.values()]);
      return event.position;
    });
  }

  /** @returns {api.RunningJobs} */
  startJobs({ term = this.#run.term } = {}) {
    const run = this.#run;
    if (run.declared.jobs.length === 0) throw new Error('the Service has no job');
    const heldLease = new HeldLease({ held: true, term, recalled: false, until: Infinity });
    run.term = term;
    const loaded = run.declared.whileActive && this.#loadOnce();
    const outcomes = Promise.allSettled(run.declared.jobs.map(async (job) => {
      if (loaded) await loaded;
      await heldLease.run(job, run);
    }));
    const returned = settled(outcomes);
    const wait = async () => {
      this.#jobs.delete(jobs);
      for (const outcome of await outcomes) {
        if (outcome.status === 'rejected' && !(heldLease.lease.finishing && outcome.reason?.name === 'AbortError')) throw outcome.reason;
      }
    };
    /** @type {api.RunningJobs} */
    const jobs = {
      lease: heldLease.lease,
      async reading(topic) {
        while (![...run.readers.keys()].some((reader) => matches(reader, topic))) {
          if (returned.isSet) {
            await wait();
            throw new Error(`the jobs have returned without reading ${topic}`);
          }
          run.readerAdded.clear();
          await waitAny([run.readerAdded, returned]);
        }
        await Promise.all(run.readers.values());
      },
      finish() {
        heldLease.finish.set();
        return wait();
      },
      lose() {
        heldLease.lose();
        return wait();
      },
    };
    this.#jobs.add(jobs);
    return jobs;
  }

  async close() {
    if (this.#closed) return;
    this.#closed = true;
    this.#run.stopping.set();
    try {
      await Promise.all([...this.#jobs].map((jobs) => jobs.finish()));
      await this.#run.handlers.idle();
      await this.#run.finishEvents();
      await this.handOver();
    } finally {
      this.active = false;
      this.#restore();
    }
  }
}

/**
 * @param {import('./serializer').Serializer} serializer
 * @param {SubscriptionDeclaration} declaration
 * @param {Delivered} event
 */
async function pass(serializer, declaration, { data, position }) {
  await handleEvent(declaration, serializer.decode(data), declaration.position === undefined ? undefined : position);
}

/**
 * Returns the details with which a router discloses a client.
 * @param {'caller' | 'publisher'} role
 * @param {api.Identity | undefined} identity
 */
function disclose(role, identity) {
  if (!identity) return {};
  checkOptions(identity, ['authid', 'authrole', 'attributes']);
  return { [role]: 1, ...Object.fromEntries(Object.entries(identity).map(([name, value]) => [`${role}_${name}`, value])) };
}

/**
 * Compares procedures by the routers' precedence for matching a call. Of two wildcard patterns, the one whose wildcard is further right
 * comes first.
 * @param {Procedure} a
 * @param {Procedure} b
 */
function byPrecedence(a, b) {
  if (a.match !== b.match) return MATCHES.indexOf(a.match) - MATCHES.indexOf(b.match);
  if (a.match !== 'wildcard') return b.uri.length - a.uri.length;
  const shape = (/** @type {string} */ uri) => uri.split('.').map((part) => (part ? '1' : '0')).join('');
  return shape(b.uri).localeCompare(shape(a.uri));
}

/**
 * Reports whether a registration or subscription covers a URI.
 * @param {{uri: string, match: string}} pattern
 * @param {string} uri
 */
function matches(pattern, uri) {
  if (pattern.match !== 'wildcard') return pattern.match === 'prefix' ? uri.startsWith(pattern.uri) : uri === pattern.uri;
  const wanted = pattern.uri.split('.');
  const parts = uri.split('.');
  return wanted.length === parts.length && wanted.every((part, i) => part === '' || part === parts[i]);
}

module.exports = { TestClient };
