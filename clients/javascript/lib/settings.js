// Settings from options and the environment.
'use strict';
const { DEFAULT_LIMIT } = require('./backlog');
const { checkOptions, checkPositiveInteger, isDuration } = require('./checks');
const { NoTokenError, randomDigits, text } = require('./errors');
const { readHeaders } = require('./headers');
const { readAuthExtra } = require('./identity');
const { platform } = require('./node/index');
const { redactInvalid } = require('./passwords');
const { findSerializer } = require('./serializers');
const { Warnings } = require('./warnings');

/** @import { Logger, ServiceOptions } from '..' */
/** @import { Environment, Login } from './platform' */
/** @typedef {ReturnType<typeof readSettings>} Settings */

const OPTIONS = [
  'address', 'realm', 'instance', 'authid', 'authmethod', 'authextra', 'ticketFile', 'secretFile', 'caFile', 'certFile', 'keyFile',
  'serverName', 'silenceTimeout', 'redialAfter', 'spread', 'maxMessageSize', 'maxBacklog', 'logger', 'token', 'freshToken', 'proxy',
  'headers', 'maxBackoff', 'serializer',
];

// A lower value of the option maxBackoff would speed reconnects up, and was probably meant as seconds.
const MIN_MAX_BACKOFF = 1000;

/** @param {string} level */
const toStderr = (level) => (/** @type {string} */ message) => console.error('%s %s %s', new Date().toISOString(), level, message);

/** @type {Logger} */
const defaultLogger = { info: toStderr('INFO'), warn: toStderr('WARNING'), error: toStderr('ERROR') };

/**
 * Returns the validated settings from options and env. An empty variable is treated as unset.
 * @param {ServiceOptions} options
 * @param {Environment} env
 */
function readSettings(options, env) {
  checkOptions(options, OPTIONS);
  checkPositiveInteger('maxMessageSize', options.maxMessageSize);
  checkPositiveInteger('maxBacklog', options.maxBacklog);
  if (typeof options.maxBackoff === 'number' && options.maxBackoff < MIN_MAX_BACKOFF) {
    throw new TypeError(`maxBackoff: ${options.maxBackoff} is less than ${MIN_MAX_BACKOFF}; the unit is milliseconds`);
  }
  const defaults = platform.defaults();
  const logger = options.logger ?? defaultLogger;
  const warnings = new Warnings(logger);
  const serializer = options.serializer === undefined
    ? findSerializer('WAMP_SERIALIZER', env.WAMP_SERIALIZER || 'json')
    : findSerializer('serializer', options.serializer);
  return {
    addresses: addresses(options.address, env.WAMP_ADDRESS || defaults.address),
    realm: options.realm || env.WAMP_REALM || 'realm1',
    instance: options.instance || env.INSTANCE || defaults.instance,
    /** Identifies the Service across its sessions, so that a replay of the history omits its own events. */
    subscriber: randomDigits(32),
    serializer,
    dial: platform.dialer(options, env, serializer.protocol),
    headers: readHeaders(options.headers),
    login: login(options, env, logger),
    authextra: readAuthExtra(options.authextra, serializer, warnings),
    /** If undefined, the platform chooses the timeout, in Node.js by whether the router announces heartbeats. */
    silenceTimeout: duration(options.silenceTimeout, 'silenceTimeout', env, 'WAMP_SILENCE_TIMEOUT'),
    redialAfter: duration(options.redialAfter, 'redialAfter', env, 'WAMP_REDIAL_AFTER') ?? defaults.redialAfter,
    /** If undefined, the pauses between attempts to connect stay below a second, and Retry-After is ignored. */
    maxBackoff: duration(options.maxBackoff, 'maxBackoff', env, 'WAMP_MAX_BACKOFF'),
    spread: options.spread ?? true,
    maxMessageSize: options.maxMessageSize ?? 16 << 20,
    maxBacklog: options.maxBacklog ?? DEFAULT_LIMIT,
    logger,
    warnings,
  };
}

/**
 * @param {string | string[] | undefined} given
 * @param {string} variable
 */
function addresses(given, variable) {
  const source = given === undefined ? 'WAMP_ADDRESS' : 'address';
  const value = given ?? variable;
  const found = typeof value === 'string' ? value.split(/[\s,]+/).filter(Boolean) : [...value];
  if (found.length === 0) throw new TypeError(`${source} has no address`);
  for (const address of found) {
    if (!/^wss?:\/\/[^/#][^#]*$/.test(address) || !isUrl(address)) {
      // The list was split at commas and spaces, which a password may contain. So redact the whole list, and not just this part.
      const shown = redactInvalid(typeof value === 'string' && value.includes('@') ? value : String(address));
      throw new TypeError(`${source}: "${shown}" is not a URL such as ws://host:8080/ws or wss://host/ws`);
    }
  }
  return found;
}

/**
 * Reports whether address parses as a URL. It avoids URL.canParse, which older browsers lack.
 * @param {string} address
 */
function isUrl(address) {
  try {
    return Boolean(new URL(address));
  } catch {
    return false;
  }
}

/**
 * Returns a duration in milliseconds: given, or else the environment variable name, which is in seconds.
 * @param {number | undefined} given
 * @param {string} option
 * @param {Environment} env
 * @param {string} name
 */
function duration(given, option, env, name) {
  if (given !== undefined) {
    if (!isDuration(given)) throw new TypeError(`${option}: ${text(given)} is not a positive number of milliseconds`);
    return given;
  }
  if (!env[name]) return undefined;
  const milliseconds = 1000 * Number(env[name]);
  if (!isDuration(milliseconds)) throw new TypeError(`${name}: "${env[name]}" is not a positive number of seconds`);
  return milliseconds;
}

/**
 * @param {ServiceOptions} options
 * @param {Environment} env
 * @param {Logger} logger
 * @returns {Login}
 */
function login(options, env, logger) {
  const { token, freshToken } = options;
  if (token === undefined) {
    if (freshToken !== undefined) throw new TypeError('freshToken needs the option token');
    const chosen = platform.login(options, env);
    if (chosen.authid && chosen.method === 'anonymous' && !options.authmethod && !env.WAMP_AUTHMETHOD) {
      const advice = options.authid ? 'pass token or authmethod' : 'set WAMP_TICKET_FILE or WAMP_AUTHMETHOD';
      logger.warn(`joining anonymously: the authid "${chosen.authid}" has no ticket; ${advice}`);
    }
    return chosen;
  }
  const sign = tokenSource('token', token);
  if (options.ticketFile || options.secretFile || (options.authmethod ?? 'ticket') !== 'ticket') {
    throw new TypeError('token cannot be combined with ticketFile, secretFile or another authmethod');
  }
  return {
    method: 'ticket',
    authid: options.authid || env.WAMP_AUTHID || undefined,
    authenticator: () => ({ sign }),
    freshToken: freshToken === undefined ? undefined : tokenSource('freshToken', freshToken),
  };
}

/**
 * Returns a function that checks the result of a program's token function. The token function is called without arguments, because a
 * library's function might misread them.
 * @param {string} name
 * @param {NonNullable<ServiceOptions['token']>} source
 */
function tokenSource(name, source) {
  if (typeof source !== 'function') throw new TypeError(`${name} must be a function that returns the token`);
  return async () => {
    const token = await source();
    if (token === null || token === undefined) throw new NoTokenError(`the function ${name} has returned no token`);
    if (typeof token !== 'string') throw new TypeError(`the function ${name} has returned a value of type ${typeof token}`);
    return token;
  };
}

module.exports = { readSettings };
