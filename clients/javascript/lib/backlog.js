// The queue of a stream's or a subscription's messages.
'use strict';

/** @import { Received, Serializer } from './serializer' */

const DEFAULT_LIMIT = 64 << 20;
// The bytes added to the size of each queued message, so that the number of tiny messages is bounded too.
const OVERHEAD = 256;
// A decoded message can take many times the memory of its encoded form. So queued messages stay decoded only up to this fraction of the
// queue's size limit, and further ones are kept encoded.
const DECODED_FRACTION = 1 / 64;

/**
 * @template Note
 * @typedef {{note: Note, content: any[] | Received, size: number, next?: Link<Note>}} Link
 */

/**
 * A queue of messages that the program has not read yet, each with a note (the caller's metadata). It is a linked list, because shift is
 * slow in long arrays.
 * @template Note
 */
class Backlog {
  length = 0;

  /** @type {Link<Note> | undefined} */
  #first;
  /** @type {Link<Note> | undefined} */
  #last;
  #size = 0;
  #limit;
  #serializer;

  /**
   * @param {number} limit in bytes
   * @param {Serializer} serializer
   */
  constructor(limit, serializer) {
    this.#limit = limit;
    this.#serializer = serializer;
  }

  get halfFull() {
    return this.#size >= this.#limit / 2;
  }

  get full() {
    return this.#size >= this.#limit;
  }

  /** The note of the oldest item. */
  get first() {
    return this.#first?.note;
  }

  /** The queue's size limit, formatted for the log. */
  get limit() {
    return this.#limit % 2 ** 20 === 0 ? `${this.#limit / 2 ** 20} MiB` : `${this.#limit} bytes`;
  }

  /**
   * @param {Note} note
   * @param {Received} data the encoded message, or '' to queue only the note
   * @param {any[]} [message] the decoded message, if no other handler shares it
   */
  push(note, data = '', message = undefined) {
    const size = data.length + OVERHEAD;
    const keepDecoded = this.length === 0 || this.#size + size <= DECODED_FRACTION * this.#limit;
    const link = { note, content: keepDecoded && message ? message : detach(data), size, next: undefined };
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
    const { note, content, size, next } = /** @type {Link<Note>} */ (this.#first);
    this.#first = next;
    if (!next) this.#last = undefined;
    this.#size -= size;
    this.length--;
    if (content === '') return { note, message: undefined };
    return { note, message: Array.isArray(content) ? content : this.#serializer.decode(content) };
  }

  /** Removes all items, and returns their notes. */
  clear() {
    const notes = [];
    for (let link = this.#first; link; link = link.next) notes.push(link.note);
    this.#first = undefined;
    this.#last = undefined;
    this.#size = 0;
    this.length = 0;
    return notes;
  }
}

/**
 * Copies binary data, which may be a view of a socket's much larger buffer.
 * @param {Received} data
 */
function detach(data) {
  return typeof data === 'string' ? data : new Uint8Array(data);
}

exports.Backlog = Backlog;
exports.DEFAULT_LIMIT = DEFAULT_LIMIT;
