// This program is an Autobahn|JS callee with default options. Usage: node standby.js CONFIG. Package test/chaos/autobahn
// describes CONFIG, the arguments of a call and the lines that are printed.
'use strict';
console.warn = () => {};
const autobahn = require('autobahn');
const crypto = require('crypto');

const config = JSON.parse(process.argv[2]);
const INVOCATION = 68;
const now = () => Number(process.hrtime.bigint() / 1000n);
const sleep = (ms) => new Promise((resolve) => { setTimeout(resolve, ms); });
const print = (line) => console.log(JSON.stringify(line));
// term is the lease term of the invocation that is being dispatched.
let term = 0;

async function answer(uri, [, waitMs, blockMs]) {
  const call = { uri, term, start: now() };
  if (blockMs) Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, blockMs);
  if (waitMs) await sleep(waitMs);
  print({ call: { ...call, end: now() } });
  return config.number;
}

// register resolves after the first attempt to register. After a refusal or a revocation it keeps retrying in the
// background, as a standby must under the policy single.
async function register(session, uri, invoke) {
  try {
    const registration = await session.register(uri, (args) => answer(uri, args), { invoke });
    registration.on_unregister.then(() => register(session, uri, invoke));
  } catch {
    sleep(100).then(() => session.isOpen && register(session, uri, invoke));
  }
}

function token() {
  const { key, issuer, audience, seconds } = config.token;
  const part = (o) => Buffer.from(JSON.stringify(o)).toString('base64url');
  const claims = { iss: issuer, aud: audience, sub: 'service', exp: Math.ceil(Date.now() / 1000) + seconds };
  const signed = `${part({ alg: 'RS256', kid: 'key' })}.${part(claims)}`;
  return `${signed}.${crypto.sign('sha256', Buffer.from(signed), key).toString('base64url')}`;
}

for (const url of config.urls) {
  const login = config.token && { authmethods: ['ticket'], onchallenge: token };
  const connection = new autobahn.Connection({ url: `${url}?instance=${config.instance}`, realm: config.realm, ...login });
  connection.onopen = async (session) => {
    // Autobahn drops unknown details, so read _term from the raw INVOCATION. The test checks the term of each invocation.
    const dispatch = session._MESSAGE_MAP[INVOCATION];
    session._MESSAGE_MAP[INVOCATION] = (message) => {
      term = message[3]._term ?? 0;
      dispatch(message);
    };
    await Promise.all(Object.entries(config.procedures).map(([uri, invoke]) => register(session, uri, invoke)));
    print({ joined: true });
  };
  connection.open();
}
