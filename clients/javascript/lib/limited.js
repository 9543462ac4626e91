// Enforces the option concurrency for the test client, as routers do.
'use strict';
const { Procedure } = require('./procedures');

/** @import { LocalSession } from './local' */
/** @import { Owner, ProcedureDeclaration } from './procedures' */

/** A procedure that queues calls beyond its concurrency limit. A call is open until its handler has ended, even if it is canceled. */
class LimitedProcedure extends Procedure {
  #free;
  /** The INVOCATION of each waiting call, oldest first. @type {Map<LocalSession, any[]>} */
  #waiting = new Map();

  /**
   * @param {ProcedureDeclaration} declaration
   * @param {Owner} owner
   */
  constructor(declaration, owner) {
    super(declaration, owner);
    this.#free = declaration.options.concurrency ?? Infinity;
  }

  /**
   * @param {LocalSession} session
   * @param {any[]} message
   */
  begin(session, message) {
    this.#waiting.set(session, message);
    session.invocations.set(message[1], () => this.#waiting.delete(session));
    session.onAnswered = () => {
      this.#free++;
      this.#admit();
    };
    this.#admit();
  }

  #admit() {
    for (const [session, message] of this.#waiting) {
      if (this.#free === 0) return;
      this.#free--;
      this.#waiting.delete(session);
      super.begin(session, message);
    }
  }
}

module.exports = { LimitedProcedure };
