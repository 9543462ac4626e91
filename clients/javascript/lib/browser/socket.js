// The WebSocket of a browser. It can neither ping nor stop reading.
'use strict';

/** @import { Socket, SocketListener } from '../platform' */

/** @implements {Socket} */
class BrowserSocket {
  #socket;
  #received = 0;
  #backlog = 0;

  /**
   * @param {string} address
   * @param {SocketListener} listener
   */
  constructor(address, listener) {
    this.#socket = new (/** @type {any} */ (globalThis).WebSocket)(address, ['wamp.2.json']);
    this.#socket.onopen = listener.onOpen;
    this.#socket.onmessage = (/** @type {{data: string}} */ { data }) => {
      this.#received++;
      listener.onMessage(data);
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

  /** @param {string} message */
  send(message) {
    this.#socket.send(message);
  }

  close() {
    this.#socket.close();
  }
}

module.exports = { BrowserSocket };
