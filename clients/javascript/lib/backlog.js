// The queue of a stream's or a subscription's messages.
'use strict';

const LIMIT = 64 << 20;
// What an item costs besides its message, so that the number of tiny messages has a bound too.
const OVERHEAD = 256;

/**
 * Items that wait for the program, with the sum of their sizes. It is a linked list, because shift is slow in long arrays.
 * @template Item
 */
class Backlog {
  length = 0;

  /** @typedef {{item: Item, size: number, next?: Link}} Link */
  /** @type {Link | undefined} */
  #first;
  /** @type {Link | undefined} */
  #last;
  #size = 0;

  get halfFull() {
    return this.#size >= LIMIT / 2;
  }

  get full() {
    return this.#size >= LIMIT;
  }

  /**
   * @param {Item} item
   * @param {number} size
   */
  push(item, size) {
    const link = { item, size: size + OVERHEAD, next: undefined };
    if (this.#last) this.#last.next = link;
    else this.#first = link;
    this.#last = link;
    this.#size += link.size;
    this.length++;
  }

  /** Removes the oldest item. There must be one. */
  pop() {
    const link = /** @type {Link} */ (this.#first);
    this.#first = link.next;
    if (!link.next) this.#last = undefined;
    this.#size -= link.size;
    this.length--;
    return link.item;
  }
}

module.exports = { Backlog, LIMIT };
