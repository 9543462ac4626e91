// Keeps a program connected to the routers until SIGTERM or Ctrl-C.
'use strict';

// Autobahn uses the global WebSocket. This one can ping, and so detects a dead router.
globalThis.WebSocket = class extends require('ws').WebSocket {
  constructor(url, protocols) {
    super(url, protocols, { handshakeTimeout: 5000 });
    let unanswered = 0, timer;
    this.on('open', () => (timer = setInterval(() => (unanswered++ < 2 ? this.ping() : this.terminate()), 5000)));
    this.on('pong', () => (unanswered = 0));
    this.on('close', () => clearInterval(timer));
    this.on('error', () => {}); // close follows
  }
};
console.warn = () => {}; // Autobahn's notes on its own retries, which are not used here
const autobahn = require('autobahn');
const { hostname } = require('node:os');
const { setTimeout: sleep } = require('node:timers/promises');

const url = process.env.WAMP_ADDRESS ?? 'ws://localhost:8080/ws';
const realm = process.env.WAMP_REALM ?? 'realm1';
const instance = process.env.INSTANCE ?? `${hostname()}-${process.pid}`;

// runSession resolves when the connection has closed.
function runSession(main, stopping) {
  return new Promise((resolve) => {
    // Autobahn's own retries end at a GOODBYE or an ABORT, so run() reconnects instead.
    const connection = new autobahn.Connection({ url, realm, authextra: { instance }, max_retries: 0 });
    const lost = new AbortController(), done = new AbortController();
    stopping.onabort = () => done.abort();
    connection.onopen = async (session) => {
      try {
        await main(session, { done: done.signal, lost: lost.signal });
      } catch (error) {
        console.log('failed:', error);
      }
      if (session.isOpen) connection.close();
    };
    connection.onclose = (reason, details) => {
      console.log('not connected:', details.reason ?? reason, details.message ?? '');
      lost.abort();
      done.abort();
      resolve();
      return true;
    };
    connection.open();
  });
}

// run calls main(session, {done, lost}) in each new session. The signal lost is aborted when the
// connection closes; done is also aborted when the program has to stop.
async function run(main) {
  const stopping = new AbortController();
  for (const signal of ['SIGINT', 'SIGTERM']) process.once(signal, () => stopping.abort());
  while (!stopping.signal.aborted) {
    await runSession(main, stopping.signal);
    if (!stopping.signal.aborted) await sleep(200 + 800 * Math.random());
  }
}

// aborted resolves when a signal is aborted.
const aborted = (signal) => new Promise((resolve) => (signal.aborted ? resolve() : signal.addEventListener('abort', resolve)));

module.exports = { aborted, instance, run, sleep };
