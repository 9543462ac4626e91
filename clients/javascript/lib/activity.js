// Tracks whether an instance is active, from the notices that its router sends.
//
// The first read of Service.active cannot wait for a router, so each declared procedure asks for notices in its REGISTER. A router sends
// none for a procedure without an election.
'use strict';

const ACTIVITY_NOTICE = 'wamp.session.on_activity';
const STATE_NOTICE = 'wamp.session.on_state';
const NO_ELECTION = 'active needs an election: declare a procedure of this Service in a WampService, or in a WampProcedure with '
  + 'failover whose invoke is single, first or last';
const UNSUPPORTED = 'active needs a router of wamp-operator 0.16.0 or later';

/** The state of the declared procedures in one session. */
class Activity {
  onChange = () => {};
  /** The keys of the declared procedures, in the order of their declaration. @type {string[]} */
  procedures = [];
  /** The id of the last session in which the instance was active. @type {number | undefined} */
  lostSession;
  /**
   * Maps "<match> <uri>" to 'active', 'standby', 'undecided', 'refused' or 'none', which means that the procedure has no election. A
   * procedure is absent while it awaits the answer to its REGISTER.
   * @type {Map<string, string>}
   */
  #states = new Map();
  /** The number of leading procedures without an election. */
  #skipped = 0;

  /** The state of the first procedure with an election, through which a job would take its lease. */
  get state() {
    return this.#skipped < this.procedures.length ? this.#states.get(this.procedures[this.#skipped]) : 'none';
  }

  /** @param {{procedure: string, match: string, state: string, undecided?: boolean}} details */
  noteNotice({ procedure, match, state, undecided }) {
    const known = state === 'unregistered' ? undefined : state;
    this.#set(`${match} ${procedure}`, undecided ? 'undecided' : known);
  }

  /** @param {string} key */
  noteRegistered(key) {
    // For a procedure with an election, a notice has preceded REGISTERED.
    const state = this.#states.get(key) ?? 'refused';
    this.#set(key, state === 'refused' ? 'none' : state);
  }

  /**
   * @param {string} key
   * @param {boolean} withoutLease
   */
  noteRefused(key, withoutLease) {
    this.#set(key, withoutLease ? 'none' : 'refused');
  }

  /**
   * @param {string} key
   * @param {string | undefined} state
   */
  #set(key, state) {
    if (this.#states.get(key) === 'none' && state !== 'none') this.#skipped = 0;
    if (state) this.#states.set(key, state);
    else this.#states.delete(key);
    while (this.#states.get(this.procedures[this.#skipped]) === 'none') this.#skipped++;
    this.onChange();
  }
}

module.exports = { ACTIVITY_NOTICE, Activity, NO_ELECTION, STATE_NOTICE, UNSUPPORTED };
