// Checks the option custom of calls and publications.
'use strict';
const { stringEntries } = require('./checks');

// The option names that WAMP leaves to implementations (basic profile, "Extensibility").
const CUSTOM_NAME = /^_[a-z0-9_]{3,}$/;
const RESERVED_IN_CALLS = ['_term', '_traceparent', '_tracestate'];
// The names that routers read or write themselves, and so never pass on as an event's custom options. A test keeps the list equal to the
// routers'.
const RESERVED_IN_EVENTS = [
  '_lost', '_notice', '_outage', '_position', '_suspect', '_term', '_thruway_eligible_authids', '_thruway_eligible_authroles',
  '_traceparent', '_tracestate',
];

/**
 * Returns a copy of the option custom, or undefined if it is left out. It throws TypeError.
 * @param {unknown} given
 * @param {string[]} reserved
 */
function copyCustom(given, reserved) {
  if (given === undefined) return undefined;
  const entries = stringEntries('custom', given, (name) => {
    if (!CUSTOM_NAME.test(name)) throw new TypeError(`custom: "${name}" is not an underscore followed by three or more of a-z, 0-9 and _`);
    if (reserved.includes(name)) throw new TypeError(`custom: "${name}" is reserved`);
  });
  return Object.fromEntries(entries);
}

/**
 * Returns the WAMP options for custom options. Without the mark x_share_custom, a router shows them only to the role's authorizer, if any.
 * @param {Record<string, string> | undefined} custom
 */
function toSharedOptions(custom) {
  return custom && Object.keys(custom).length > 0 ? { ...custom, x_share_custom: true } : undefined;
}

module.exports = { RESERVED_IN_CALLS, RESERVED_IN_EVENTS, copyCustom, toSharedOptions };
