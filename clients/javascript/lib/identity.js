// Handles the program's authextra for HELLO, and the client's identity from WELCOME.
'use strict';
const { text } = require('./errors');

/** @import { Kwargs, SessionIdentity } from '..' */
/** @import { Serializer } from './serializer' */
/** @import { Warnings } from './warnings' */

// The key of the method of Service that returns the details of WELCOME. It is a symbol, so that it cannot collide with a member of a
// subclass.
const WELCOME_DETAILS = Symbol('welcomeDetails');
// The authextra keys that the package overwrites in each HELLO.
const OWN_ENTRIES = ['instance', 'repeats_calls', 'moves', 'succeeds'];

/**
 * Returns a copy of the option authextra.
 * @param {unknown} given
 * @param {Serializer} serializer
 * @param {Warnings} warnings
 * @returns {Kwargs}
 */
function readAuthExtra(given, serializer, warnings) {
  if (given === undefined) return {};
  let copy;
  try {
    [copy] = serializer.decode(serializer.asReceived(serializer.array([serializer.encode(given, 'authextra')], 1)));
  } catch (error) {
    throw new TypeError(`authextra cannot be sent: ${text(error)}`, { cause: error });
  }
  if (typeof copy !== 'object' || copy === null || Symbol.iterator in copy) throw new TypeError('authextra must be an object');
  const ignored = OWN_ENTRIES.filter((name) => name in copy);
  if (ignored.length > 0) warnings.inOptions('authextra', `ignoring entries that the package sets itself: ${ignored.join(', ')}`);
  return copy;
}

/**
 * Returns the identity of the service's current session, or undefined. See index.d.ts.
 * @param {any} service
 * @returns {SessionIdentity | undefined}
 */
function identityOf(service) {
  if (!service?.[WELCOME_DETAILS]) throw new TypeError('identityOf takes a Service');
  const details = service[WELCOME_DETAILS]();
  return details && { authid: details.authid ?? '', authrole: details.authrole ?? '', authextra: details.authextra ?? {} };
}

module.exports = { WELCOME_DETAILS, identityOf, readAuthExtra };
