// Keeps a program connected to the routers until SIGTERM or Ctrl-C. examples/README.md lists the settings.
'use strict';
const { readFileSync } = require('node:fs');
const { hostname } = require('node:os');
const { setTimeout: sleep } = require('node:timers/promises');
const { WebSocket } = require('ws');

const env = process.env;
const addresses = (env.WAMP_ADDRESS ?? 'ws://localhost:8080/ws').split(',');
const realm = env.WAMP_REALM ?? 'realm1';
const instance = env.INSTANCE ?? `${hostname()}-${process.pid}`;
const ca = env.WAMP_CA_FILE && readFileSync(env.WAMP_CA_FILE);
const silenceTimeout = 1000 * Number(env.WAMP_SILENCE_TIMEOUT ?? 2);
const redialAfter = 1000 * Number(env.WAMP_REDIAL_AFTER ?? 0.5);

let connectTimeout = redialAfter;
let socket; // the latest WebSocket

// Autobahn uses the global WebSocket. This one gives up a hanging connect, and detects a dead router.
globalThis.WebSocket = class extends WebSocket {
  constructor(url, protocols) {
    super(url, protocols, { ca });
    socket = this;
    const began = performance.now();
    let timer = setTimeout(() => {
      connectTimeout = Math.min(1.5 * connectTimeout, 10000); // so that a slow line connects too
      this.giveUp(`no answer from ${url}`);
    }, connectTimeout);
    this.on('upgrade', (response) => {
      clearTimeout(timer);
      timer = this.watch(response.socket, silenceTimeout + performance.now() - began); // longer on a slow line
    });
    this.prependListener('open', () => this.ping()); // a busy router sends heartbeats to clients that have pinged
    this.on('close', () => clearTimeout(timer));
    this.on('error', (error) => (this.failure ??= error.message)); // close follows
  }

  // watch counts checks without input. Unlike a clock, they stop while a handler blocks.
  watch(stream, timeout) {
    let received = 0;
    let quiet = 0;
    return setInterval(() => {
      quiet = stream.bytesRead === received ? quiet + 1 : 1;
      received = stream.bytesRead;
      if (quiet === 2) this.ping();
      if (quiet === 8) this.giveUp(`the router sent nothing for ${Math.round(timeout)} ms`);
    }, timeout / 8);
  }

  giveUp(failure) {
    this.failure = failure;
    this.terminate();
  }
};
console.warn = () => {}; // Autobahn's notes on its own retries, which are not used here
const autobahn = require('autobahn');

const stopping = new AbortController();
/** The latest session, which may have ended, and a signal that is aborted when it has. */
const current = { session: null, lost: AbortSignal.abort() };

// runSession resolves when the connection has closed.
async function runSession(main, url) {
  const connection = new autobahn.Connection({
    url,
    realm,
    authmethods: [env.WAMP_TICKET_FILE ? 'ticket' : 'anonymous'],
    authid: env.WAMP_AUTHID,
    authextra: { instance },
    onchallenge: () => readFileSync(env.WAMP_TICKET_FILE, 'utf8').trim(), // read each time, because tokens are rotated
    max_retries: 0, // Autobahn's own retries end at a GOODBYE or an ABORT, so run() reconnects instead
  });
  const lost = new AbortController();
  const done = new AbortController();
  stopping.signal.onabort = () => done.abort();
  connection.onopen = async (session) => {
    Object.assign(current, { session, lost: lost.signal });
    try {
      await main(session, { done: done.signal, lost: lost.signal });
    } catch (error) {
      console.log('failed:', error);
    }
    if (session.isOpen) connection.close();
  };
  connection.onclose = (reason, details) => {
    console.log('not connected:', details.reason ?? socket.failure ?? reason, details.message ?? '');
    lost.abort();
    done.abort();
    return true;
  };
  connection.open();
  await aborted(lost.signal);
}

/**
 * Calls main in each new session. The signal lost is aborted when the connection closes; done is also
 * aborted when the program has to stop.
 * @param {(session: autobahn.Session, signals: {done: AbortSignal, lost: AbortSignal}) => Promise<void>} main
 */
async function run(main) {
  for (const signal of ['SIGINT', 'SIGTERM']) process.once(signal, () => stopping.abort());
  let backoff = 50;
  for (let attempt = 0; !stopping.signal.aborted; attempt++) {
    const began = performance.now();
    await runSession(main, addresses[attempt % addresses.length].trim());
    if (performance.now() - began > connectTimeout + 1000) { // the connection was good for a while
      connectTimeout = redialAfter;
      backoff = 50;
    }
    await sleep(backoff * Math.random());
    backoff = Math.min(2 * backoff, 1000);
  }
}

/**
 * Resolves when a signal is aborted.
 * @param {AbortSignal} signal
 */
const aborted = (signal) => new Promise((resolve) => (signal.aborted ? resolve() : signal.addEventListener('abort', resolve)));

/**
 * Settles like an answer of the router, or rejects when the session is lost. Autobahn leaves such a promise pending.
 * @param {AbortSignal} lost
 * @param {PromiseLike<any>} answer
 */
function unlessLost(lost, answer) {
  return new Promise((resolve, reject) => {
    const fail = () => reject(new autobahn.Error('wamp.close.transport_lost'));
    lost.addEventListener('abort', fail);
    Promise.resolve(answer).then(resolve, reject).finally(() => lost.removeEventListener('abort', fail));
  });
}

module.exports = { aborted, current, instance, run, sleep, stopping: stopping.signal, unlessLost };
