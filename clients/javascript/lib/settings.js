// Settings from options and the environment.
'use strict';
const { readFileSync } = require('node:fs');
const { hostname } = require('node:os');
const { createSecureContext } = require('node:tls');
const { checkOptions, checkPositiveInteger, isDuration } = require('./checks');
const { text } = require('./errors');
const { Login } = require('./login');

/** @import { Logger, ServiceOptions } from '..' */
/** @typedef {ReturnType<typeof readSettings>} Settings */

const OPTIONS = [
  'address', 'realm', 'instance', 'authid', 'authmethod', 'ticketFile', 'secretFile', 'caFile', 'certFile', 'keyFile',
  'serverName', 'silenceTimeout', 'redialAfter', 'spread', 'maxMessageSize', 'logger',
];

/** @param {string} level */
const toStderr = (level) => (/** @type {string} */ message) => console.error('%s %s %s', new Date().toISOString(), level, message);

/** @type {Logger} */
const defaultLogger = { info: toStderr('INFO'), warn: toStderr('WARNING'), error: toStderr('ERROR') };

/**
 * An empty variable counts as unset.
 * @param {ServiceOptions} options
 * @param {NodeJS.ProcessEnv} env
 */
function readSettings(options, env) {
  checkOptions(options, OPTIONS);
  checkPositiveInteger('maxMessageSize', options.maxMessageSize);
  const files = {
    ca: options.caFile || env.WAMP_CA_FILE,
    cert: options.certFile || env.WAMP_CERT_FILE,
    key: options.keyFile || env.WAMP_KEY_FILE,
  };
  checkTls(files);
  return {
    addresses: addresses(options.address, env.WAMP_ADDRESS),
    realm: options.realm || env.WAMP_REALM || 'realm1',
    instance: options.instance || env.INSTANCE || `${hostname()}-${process.pid}`,
    login: login(options, env),
    /** Reads the files for each connection, because certificates are rotated. */
    tls: () => readTls(files),
    serverName: options.serverName || env.WAMP_SERVER_NAME || undefined,
    /** If it is undefined, the choice depends on what the router announces. */
    silenceTimeout: duration(options.silenceTimeout, 'silenceTimeout', env, 'WAMP_SILENCE_TIMEOUT'),
    redialAfter: duration(options.redialAfter, 'redialAfter', env, 'WAMP_REDIAL_AFTER') ?? 500,
    spread: options.spread ?? true,
    maxMessageSize: options.maxMessageSize ?? 16 << 20,
    logger: options.logger ?? defaultLogger,
  };
}

/**
 * @param {string | string[] | undefined} given
 * @param {string | undefined} variable
 */
function addresses(given, variable) {
  const source = given === undefined ? 'WAMP_ADDRESS' : 'address';
  const value = given ?? (variable || 'ws://localhost:8080/ws');
  const found = typeof value === 'string' ? value.split(/[\s,]+/).filter(Boolean) : [...value];
  if (found.length === 0) throw new TypeError(`${source} has no address`);
  for (const address of found) {
    if (!/^wss?:\/\/[^/#][^#]*$/.test(address) || !URL.canParse(address)) {
      throw new TypeError(`${source}: "${address}" is not a URL such as ws://host:8080/ws or wss://host/ws`);
    }
  }
  return found;
}

/**
 * Returns milliseconds.
 * @param {number | undefined} given
 * @param {string} option
 * @param {NodeJS.ProcessEnv} env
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
 * @param {NodeJS.ProcessEnv} env
 */
function login(options, env) {
  const method = options.authmethod || env.WAMP_AUTHMETHOD;
  const given = options.ticketFile || options.secretFile;
  const ticketFile = given ? options.ticketFile : env.WAMP_TICKET_FILE;
  const secretFile = given ? options.secretFile : env.WAMP_SECRET_FILE;
  if (ticketFile && (secretFile || (method && method !== 'ticket'))) {
    throw new TypeError('WAMP_TICKET_FILE cannot be combined with WAMP_SECRET_FILE or another WAMP_AUTHMETHOD');
  }
  if (secretFile && !method) throw new TypeError('WAMP_SECRET_FILE needs WAMP_AUTHMETHOD');
  const file = ticketFile || secretFile;
  read(ticketFile ? 'WAMP_TICKET_FILE' : 'WAMP_SECRET_FILE', file);
  return new Login(method || (file ? 'ticket' : 'anonymous'), options.authid || env.WAMP_AUTHID || undefined, file);
}

/** @typedef {{ca?: string, cert?: string, key?: string}} TlsFiles */

/** @param {TlsFiles} files */
function readTls(files) {
  return { ca: read('WAMP_CA_FILE', files.ca), cert: read('WAMP_CERT_FILE', files.cert), key: read('WAMP_KEY_FILE', files.key) };
}

/** @param {TlsFiles} files */
function checkTls(files) {
  if (!files.cert !== !files.key) throw new TypeError('WAMP_CERT_FILE and WAMP_KEY_FILE must be set together');
  const { ca, cert, key } = readTls(files);
  if (ca && !ca.includes('CERTIFICATE-----')) throw new TypeError(`WAMP_CA_FILE: ${files.ca} has no certificate in PEM format`);
  try {
    if (cert) createSecureContext({ cert, key });
  } catch (error) {
    throw new TypeError(`WAMP_CERT_FILE and WAMP_KEY_FILE: ${text(error)}`, { cause: error });
  }
}

/**
 * @param {string} name
 * @param {string | undefined} file
 */
function read(name, file) {
  try {
    return file ? readFileSync(file) : undefined;
  } catch (error) {
    throw new TypeError(`${name}: ${text(error)}`, { cause: error });
  }
}

module.exports = { readSettings };
