// The class Service. index.d.ts documents its members.
'use strict';
const { Call, DEFAULT_TIMEOUT } = require('./calls');
const { checkChoice, checkFunction, checkOptions, checkPositiveInteger, checkUri } = require('./checks');
const { PayloadError } = require('./errors');
const { waitAny } = require('./flag');
const { run, stoppingFlags } = require('./main');
const { platform } = require('./node/index');
const { Publication } = require('./publications');
const { Run } = require('./run');
const { checkSchema } = require('./schemas');
const { scopes } = require('./scope');
const { readSettings } = require('./settings');
const { openStream } = require('./streams');
const { Throttle } = require('./warnings');

/** @import * as api from '..' */

/** @implements {api.Service} */
class Service {
  #settings;
  /** @type {import('./run').Declarations} */
  #declared = { procedures: new Map(), subscriptions: new Map(), jobs: [] };
  /** The latest run, which may be yet to start. */
  #run;
  #unsendable = new Throttle((line) => this.#settings.logger.error(line));

  /** @param {api.ServiceOptions} options */
  constructor(options = {}) {
    if (typeof options !== 'object') throw new TypeError('Service takes an object, such as {address: "ws://host:8080/ws"}');
    this.#settings = readSettings(options, platform.environment);
    this.instance = this.#settings.instance;
    this.#run = new Run(this.#settings);
  }

  get term() {
    const scope = scopes.getStore();
    if (scope?.owner !== this.#run) throw new Error('term is available only in a procedure handler or job of this Service');
    return scope.term ?? 0;
  }

  /** @returns {api.AutobahnSession | null} */
  get session() {
    return this.#run.connection.session?.autobahn ?? null;
  }

  get stopping() {
    return this.#run.stopping.isSet;
  }

  /**
   * @param {string} uri
   * @param {api.Handler<any, any>} handler
   * @param {api.ProcedureOptions} options
   */
  procedure(uri, handler, options = {}) {
    checkFunction(handler);
    checkOptions(options, ['match', 'invoke', 'concurrency', 'args', 'kwargs']);
    checkPositiveInteger('concurrency', options.concurrency);
    checkSchema('args', options.args);
    checkSchema('kwargs', options.kwargs);
    if (options.invoke !== undefined) checkChoice('invoke', options.invoke, ['single', 'first', 'last', 'roundrobin', 'random']);
    this.#declare(this.#declared.procedures, { uri, match: options.match ?? 'exact', handler, options });
  }

  /**
   * @param {string} topic
   * @param {api.EventHandler<any, any>} handler
   * @param {api.SubscribeOptions} options
   */
  subscribe(topic, handler, options = {}) {
    checkFunction(handler);
    checkOptions(options, ['match', 'resume', 'onGap']);
    const { match = 'exact', resume = false, onGap } = options;
    const position = resume === true ? '' : resume === false ? undefined : resume;
    if (onGap && position === undefined) throw new TypeError('onGap needs resume');
    this.#declare(this.#declared.subscriptions, { uri: topic, match, handler, onGap, position });
  }

  /** @param {api.Job} job */
  job(job) {
    checkFunction(job);
    this.#checkNotStarted();
    this.#declared.jobs.push(job);
  }

  /**
   * @param {string} uri
   * @param {readonly any[]} args
   * @param {api.CallOptions} options
   * @returns {Promise<any>}
   */
  call(uri, args = [], options = {}) {
    try {
      return this.#run.call(new Call(uri, args, options, DEFAULT_TIMEOUT, this.#settings.losses));
    } catch (error) {
      return Promise.reject(error);
    }
  }

  /**
   * @param {string} uri
   * @param {readonly any[]} args
   * @param {api.CallOptions} options
   */
  stream(uri, args = [], options = {}) {
    return openStream(() => new Call(uri, args, options, null, this.#settings.losses), (call) => this.#run.call(call));
  }

  /**
   * @param {string} topic
   * @param {readonly any[]} args
   * @param {api.PublishOptions} options
   */
  publish(topic, args = [], options = {}) {
    try {
      return this.#run.publish(new Publication(topic, args, options, this.#settings.losses));
    } catch (/** @type {any} */ error) {
      const failure = Promise.reject(error);
      if (error?.cause instanceof PayloadError) {
        // One bad value must not end a process that does not await its publications.
        this.#unsendable.log(`cannot publish to ${topic}: ${error.message}`);
        failure.catch(() => {});
      }
      return failure;
    }
  }

  /** @param {() => unknown} [main] */
  run(main) {
    return run([this], main);
  }

  start() {
    if (this.#run.active) throw new Error('the Service is already started, or has not finished stopping');
    if (this.stopping) this.#run = new Run(this.#settings);
    stoppingFlags.set(this, this.#run.stopping);
    this.#run.start(this.#declared);
  }

  ready() {
    return waitAny([this.#run.ready, this.#run.stopping]);
  }

  async stop() {
    this.#run.stopping.set();
    await this.#run.running;
  }

  /**
   * @template {{uri: string, match: string}} T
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
    if (this.#run.active) throw new Error('declare procedures, subscriptions and jobs before the Service is started');
  }
}

module.exports = { Service };
