// The queue of a stream's or a subscription's messages.
'use strict';
const { decode } = require('./json');

const DEFAULT_LIMIT = 64 << 20;
// The bytes added to the size of each queued message, so that the number of tiny messages is bounded too.
const OVERHEAD = 256;
// A decoded message can take many times the memory of its text. So queued messages stay decoded only up to this fraction of the queue's
// size limit, and further ones are kept as text.
const DECODED_FRACTION = 1 / 64;

/**
 * A queue of messages that the program has not read yet, each with a note (the caller's metadata). It is a linked list, because shift is
 * slow in long arrays.
 * @template Note
 */
class Backlog {
  length = 0;

  /** @typedef {{note: Note, content: any[] | string, size: number, next?: Link}} Link */
  /** @type {Link | undefined} */
  #first;
  /** @type {Link | undefined} */
  #last;
  #size = 0;
  #limit;

  /** @param {number} limit in bytes */
  constructor(limit) {
    this.#limit = limit;
  }

  get halfFull() {
    return this.#size >= this.#limit / 2;
  }

  get full() {
    return this.#size >= this.#limit;
  }

  /** The queue's size limit, formatted for the log. */
  get limit() {
    return this.#limit % 2 ** 20 === 0 ? `${this.#limit / 2 ** 20} MiB` : `${this.#limit} bytes`;
  }

  /**
   * @param {Note} note
   * @param {string} text the encoded message, or '' to queue only the note
   * @param {any[]} [message] the decoded message, if no other handler shares it
   */
  push(note, text = '', message = undefined) {
    const size = text.length + OVERHEAD;
    const keepDecoded = this.length === 0 || this.#size + size <= DECODED_FRACTION * this.#limit;
    const link = { note, content: keepDecoded && message ? message : text, size, next: undefined };
    if (this.#last) this.#last.next = link;
    else this.#first = link;
    this.#last = link;
    this.#size += size;
    this.length++;
  }

  /**
   * Removes the oldest item. There must be one.
   * @returns {{note: Note, message: any[] | undefined}}
   */
  pop() {
    const { note, content, size, next } = /** @type {Link} */ (this.#first);
    this.#first = next;
    if (!next) this.#last = undefined;
    this.#size -= size;
    this.length--;
    if (content === '') return { note, message: undefined };
    return { note, message: typeof content === 'string' ? decode(content) : content };
  }
}

module.exports = { Backlog, DEFAULT_LIMIT };
