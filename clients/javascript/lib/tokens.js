// Renews the token of a session before it expires, so that the session, its lease and its streams go on.
'use strict';
const { CallError, text } = require('./errors');
const { waitAny } = require('./flag');
const { CALL } = require('./messages');

/** @import { Session } from './session' */

const MIN_PAUSE = 100;
const MIN_RETRY_PAUSE = 1000;
// The error of a router that is temporarily unable to verify a token. The same token may be accepted later.
const TEMPORARY_AUTH_ERROR = 'wamp.error.authentication_failed';

/**
 * Sends the router a fresh token after half of the current token's remaining lifetime. It returns when the session is no longer current or
 * its token has expired, and at once if the router does not offer renewal.
 * @param {Session} session
 */
async function renewToken(session) {
  const { logger, login } = session.settings;
  const lifetime = session.abilities.x_token_expires_in;
  if (typeof lifetime !== 'number' || login.method !== 'ticket') return;
  let expiry = performance.now() + lifetime;
  const left = () => expiry - performance.now();
  let pause = lifetime / 2;
  let accepted = session.signature;
  let denied;
  let logged;
  for (;;) {
    await waitAny([session.retired], Math.max(pause, MIN_PAUSE));
    if (session.retired.isSet || left() <= 0) return;
    // Poll for a new token: its source may return the old one until shortly before it expires, as the kubelet does.
    pause = Math.max(MIN_RETRY_PAUSE, left() / 10);
    let token;
    try {
      token = await (login.freshToken ? login.freshToken() : login.authenticator().sign?.({}));
      if (token === accepted || token === denied) continue;
      const [, , , [renewed]] = await session.request(CALL, [{}, 'wamp.session.renew_token', [token]]).answer;
      accepted = token;
      logged = undefined;
      expiry = performance.now() + renewed;
      pause = renewed / 2;
    } catch (error) {
      if (session.retired.isSet) return;
      if (token !== undefined && error instanceof CallError && error.error !== TEMPORARY_AUTH_ERROR) {
        denied = token;
        pause = Math.max(MIN_RETRY_PAUSE, left() / 2);
      }
      if (logged !== text(error)) logger.warn(`cannot renew the token: ${text(error)}`);
      logged = text(error);
    }
  }
}

module.exports = { renewToken };
