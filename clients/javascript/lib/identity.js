// The program's data in HELLO, and what WELCOME says of the client.
'use strict';
const { text } = require('./errors');
const { programFields } = require('./json');

/** @import { Kwargs, SessionIdentity } from '..' */
/** @import { Losses } from './warnings' */

// The key of the method of Service that returns the details of WELCOME. A name could be that of a member of a subclass.
const WELCOME_DETAILS = Symbol('welcomeDetails');
// Session replaces these entries in each HELLO.
const OWN_ENTRIES = ['instance', 'repeats_calls', 'moves', 'succeeds'];

/**
 * Returns a copy of the option authextra for JSON.stringify.
 * @param {unknown} given
 * @param {Losses} losses
 * @returns {Kwargs}
 */
function readAuthExtra(given, losses) {
  if (given === undefined) return {};
  let copy;
  try {
    copy = JSON.parse(programFields([given], losses.inValues('authextra')).slice(1));
  } catch (error) {
    throw new TypeError(`authextra cannot be sent: ${text(error)}`, { cause: error });
  }
  if (typeof copy !== 'object' || copy === null || Array.isArray(copy)) throw new TypeError('authextra must be an object');
  const ignored = OWN_ENTRIES.filter((name) => name in copy);
  if (ignored.length > 0) losses.inOptions('authextra', `ignoring entries that the package sets itself: ${ignored.join(', ')}`);
  return copy;
}

/**
 * index.d.ts documents this function.
 * @param {any} service
 * @returns {SessionIdentity | undefined}
 */
function identityOf(service) {
  if (!service?.[WELCOME_DETAILS]) throw new TypeError('identityOf takes a Service');
  const details = service[WELCOME_DETAILS]();
  return details && { authid: details.authid ?? '', authrole: details.authrole ?? '', authextra: details.authextra ?? {} };
}

module.exports = { WELCOME_DETAILS, identityOf, readAuthExtra };
