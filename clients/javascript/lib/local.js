// Calls of a stopping service to its own procedures.
//
// A stopping service unregisters its procedures while its last handlers still run, and the routers activate its standby only when those
// have answered. If such a handler called its own service through a router, the standby would have to become active too early. So that call
// runs in this process instead, with the calling handler's term (fencing token).
'use strict';
const { CallError, PayloadError } = require('./errors');
const { CALL, ERROR, INVOCATION } = require('./messages');
const { NO_PAYLOAD, encodeMessage } = require('./payloads');
const { Request } = require('./session');

/** @import { Kwargs } from '..' */
/** @import { Payload } from './payloads' */
/** @import { Procedure } from './procedures' */
/** @import { Serializer } from './serializer' */
/** @import { Receiver } from './session' */

/** Replaces Session for both caller and callee of an in-process call. Messages are encoded as for a router. */
class LocalSession {
  /**
   * Simulated WELCOME details. x_marks_refusals keeps a handler's error from being mistaken for a router's refusal of the call.
   * @type {Kwargs}
   */
  abilities = { x_marks_refusals: true, x_addressed_calls: true };
  /** @type {Map<number, () => void>} */
  invocations = new Map();
  backlog = 0;
  /** Is called when the handler has ended. @type {(() => void) | undefined} */
  onAnswered;

  #request = new Request(CALL, 1);
  #procedure;
  #details;

  /**
   * @param {Procedure} procedure
   * @param {Kwargs} details the details that a router would add to the INVOCATION
   * @param {Serializer} serializer
   * @param {number} maxMessageSize
   */
  constructor(procedure, details, serializer, maxMessageSize) {
    this.#procedure = procedure;
    this.#details = details;
    this.serializer = serializer;
    this.maxMessageSize = maxMessageSize;
  }

  /**
   * Starts the handler for a CALL.
   * @param {number} type
   * @param {unknown[]} fields
   * @param {Receiver} [onAnswer]
   * @param {Payload} values
   */
  request(type, fields, onAnswer, values = NO_PAYLOAD) {
    const request = this.#request;
    request.onAnswer = onAnswer;
    try {
      const data = this.serializer.asReceived(encodeMessage(this, type, request.id, fields, values));
      const [, , options, , ...payload] = this.serializer.decode(data);
      this.#procedure.begin(this, [INVOCATION, request.id, 0, { ...options, ...this.#details }, ...payload]);
    } catch (error) {
      request.reject(error instanceof PayloadError ? error.forCaller() : error);
    }
    return request;
  }

  /** @param {Request} request */
  cancel(request) {
    request.onAnswer = undefined;
    this.invocations.get(request.id)?.();
  }

  /**
   * Delivers the handler's YIELD or ERROR. It throws PayloadError.
   * @param {number} type
   * @param {number} request
   * @param {unknown[]} fields
   * @param {Payload} values
   */
  send(type, request, fields, values) {
    const data = this.serializer.asReceived(encodeMessage(this, type, request, fields, values));
    const message = this.serializer.decode(data);
    if (type === ERROR) this.#request.reject(new CallError(message[4], message[5], message[6]));
    else if (message[2].progress) this.#request.onAnswer?.(message, data);
    else this.#request.resolve(message); // a YIELD has the same fields as a RESULT, so the caller gets it unchanged
    return true;
  }

  /** @param {number} request */
  forget(request) {
    this.invocations.delete(request);
    this.onAnswered?.();
  }

  /**
   * @param {Request} _
   * @param {boolean} behind
   */
  setReaderLagging(_, behind) {
    this.backlog = behind ? Infinity : 0;
  }
}

exports.LocalSession = LocalSession;
