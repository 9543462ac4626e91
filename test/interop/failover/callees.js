// This program runs callees that leave reconnecting to Autobahn|JS. Each line of standard input starts one, and each outcome of a
// REGISTER is printed. callee_linux_test.go defines both records.
'use strict';
// Autobahn warns of every closed connection, with the function that it finds when it is loaded.
console.warn = () => {};
const { createInterface } = require('node:readline');
const autobahn = require('autobahn');

/** @param {{ number: number, url: string, uri: string, invoke: string }} order */
function serve({ number, url, uri, invoke }) {
  const connection = new autobahn.Connection({ url, realm: 'realm1', max_retries: -1, max_retry_delay: 1 });
  /** @param {any} session */
  connection.onopen = (session) => {
    session.register(uri, () => number, { invoke }).then(
      () => console.log(JSON.stringify({ number, session: session.id })),
      (/** @type {{ error: string }} */ refusal) => console.log(JSON.stringify({ number, error: refusal.error })),
    );
  };
  connection.open();
}

createInterface({ input: process.stdin }).on('line', (line) => serve(JSON.parse(line)));
