// The WebSocket of a browser. It can neither ping nor stop reading.
'use strict';
const { concatBytes } = require('./values');

/** @import { Socket, SocketListener } from '../platform' */
/** @import { Encoded } from '../serializer' */

/** @implements {Socket} */
class BrowserSocket {
  #socket;
  #received = 0;
  #backlog = 0;

  /**
   * @param {string} address
   * @param {string} protocol
   * @param {SocketListener} listener
   */
  constructor(address, protocol, listener) {
    this.#socket = new (/** @type {any} */ (globalThis).WebSocket)(address, [protocol]);
    this.#socket.binaryType = 'arraybuffer';
    this.#socket.onopen = listener.onOpen;
    this.#socket.onmessage = (/** @type {{data: string | ArrayBuffer}} */ { data }) => {
      this.#received++;
      listener.onMessage(typeof data === 'string' ? data : new Uint8Array(data));
    };
    this.#socket.onclose = (/** @type {{code: number, reason: string}} */ { code, reason }) => {
      listener.onClose(`the connection was closed (${`${code} ${reason}`.trim()})`);
    };
  }

  get isOpen() {
    return this.#socket.readyState === this.#socket.OPEN;
  }

  /**
   * A counter of signs that the router is alive. Progress of an upload is such a sign, because the request that checks the connection is
   * queued behind the upload.
   */
  get activity() {
    const backlog = this.backlog;
    if (backlog > 0 && backlog < this.#backlog) this.#received++;
    this.#backlog = backlog;
    return this.#received;
  }

  get backlog() {
    return this.#socket.bufferedAmount;
  }

  /** @param {Encoded} message */
  send(message) {
    this.#socket.send(typeof message === 'string' ? message : concatBytes(message));
  }

  close() {
    this.#socket.close();
  }
}

module.exports = { BrowserSocket };
