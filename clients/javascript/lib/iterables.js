// Decides which results of a handler are streams, and reads them.
'use strict';

/**
 * Reports whether a handler's result is sent item by item. toJSON and the option returns each state that it is one value.
 * @param {any} result
 * @param {boolean} hasSchema whether the procedure has the option returns
 */
function isStream(result, hasSchema) {
  if (isGenerator(result)) return true;
  if (typeof result?.[Symbol.asyncIterator] !== 'function') return false;
  return !hasSchema && typeof result.toJSON !== 'function' && !Array.isArray(result);
}

/** @param {any} value */
function isGenerator(value) {
  const tag = value?.[Symbol.toStringTag];
  return tag === 'Generator' || tag === 'AsyncGenerator';
}

/**
 * Returns the items of a stream. A generator is part of its handler, and runs on to its next item when the call is canceled.
 * Any other source is released at once: it cannot watch the signal, and may never have another item.
 * @param {any} source
 * @param {AbortSignal} signal
 * @returns {AsyncIterable<any> | Iterable<any>}
 */
function itemsOf(source, signal) {
  return isGenerator(source) ? source : readUntilAborted(source, signal);
}

/**
 * @param {any} source
 * @param {AbortSignal} signal
 */
async function* readUntilAborted(source, signal) {
  const { next, release } = open(source);
  /** Fails the wait for the next item. Promise.race would keep each item until the abort. @type {(reason: unknown) => void} */
  let interrupt = () => {};
  signal.addEventListener('abort', () => interrupt(signal.reason));
  let ended = false;
  try {
    while (!ended) {
      const { done, value } = await new Promise((resolve, reject) => {
        interrupt = reject;
        next().then(resolve, reject);
        signal.throwIfAborted(); // after next, because an iterator that has not begun may skip its cleanup
      });
      ended = done;
      if (!done) yield value;
    }
  } finally {
    if (!ended) release().catch(() => {}); // the call already has an error, and a release can wait for the next item
  }
}

/**
 * Begins to read a source. The iterators of web and Node.js streams cannot release them while a read is waiting.
 * @param {any} source
 * @returns {{next: () => Promise<IteratorResult<any>>, release: () => Promise<unknown>}}
 */
function open(source) {
  if (source[Symbol.toStringTag] === 'ReadableStream') {
    const reader = source.getReader();
    return { next: () => reader.read(), release: () => reader.cancel() };
  }
  const iterator = source[Symbol.asyncIterator]();
  return {
    next: async () => iterator.next(),
    async release() {
      if (typeof source.pipe === 'function' && typeof source.destroy === 'function') source.destroy();
      await iterator.return?.();
    },
  };
}

module.exports = { isStream, itemsOf };
