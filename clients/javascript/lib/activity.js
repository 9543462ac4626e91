// Tracks whether an instance is active, from the notices that its router sends.
//
// The first read of Service.active cannot wait for a router, so each declared procedure asks for notices in its REGISTER. A router sends
// none for a procedure without an election.
'use strict';

const ACTIVITY_NOTICE = 'wamp.session.on_activity';
const NO_ELECTION = 'active needs an election: declare a procedure of this Service in a WampService, or in a WampProcedure with '
  + 'failover whose invoke is single, first or last';
const UNSUPPORTED = 'active needs a router of wamp-operator 0.16.0 or later';

/** The state of the declared procedures in one session. */
class Activity {
  onChange = () => {};
  /**
   * Maps "<match> <uri>" to 'active', 'standby' or 'none', which means that the procedure has no election. A procedure is absent while it
   * is unregistered and may have one.
   * @type {Map<string, string>}
   */
  #states = new Map();

  /** @param {{procedure: string, match: string, state: string}} details */
  noteNotice({ procedure, match, state }) {
    this.#set(`${match} ${procedure}`, state === 'unregistered' ? undefined : state);
  }

  /** @param {string} key */
  noteRegistered(key) {
    // For a procedure with an election, a notice has preceded REGISTERED.
    this.#set(key, this.#states.get(key) ?? 'none');
  }

  /**
   * @param {string} key
   * @param {boolean} withoutLease
   */
  noteRefused(key, withoutLease) {
    this.#set(key, withoutLease ? 'none' : undefined);
  }

  /**
   * Returns the state of the first procedure with an election, through which a job would take its lease.
   * @param {Iterable<string>} procedures
   */
  isActive(procedures) {
    for (const key of procedures) {
      const state = this.#states.get(key);
      if (state !== 'none') return state === 'active';
    }
    throw new Error(NO_ELECTION);
  }

  /**
   * @param {string} key
   * @param {string | undefined} state
   */
  #set(key, state) {
    if (state) this.#states.set(key, state);
    else this.#states.delete(key);
    this.onChange();
  }
}

module.exports = { ACTIVITY_NOTICE, Activity, NO_ELECTION, UNSUPPORTED };
