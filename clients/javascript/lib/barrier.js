// Lets a call's timeout start when the earlier SUBSCRIBEs of its session are answered. A router holds the call back until then.
'use strict';

class SubscribeBarrier {
  /** The ids of the unanswered SUBSCRIBEs, in ascending order. @type {Set<number>} */
  #open = new Set();
  /** The requests that were sent behind them, in ascending order. @type {Set<{request: number, onPassed: () => void}>} */
  #waiting = new Set();

  get empty() {
    return this.#open.size === 0;
  }

  /** @param {number} request the id of a SUBSCRIBE that was just sent */
  add(request) {
    this.#open.add(request);
  }

  /** @param {number} request the id of any request that was answered */
  remove(request) {
    if (!this.#open.delete(request) || this.#waiting.size === 0) return;
    const [oldest = Infinity] = this.#open;
    for (const waiter of this.#waiting) {
      if (waiter.request > oldest) return;
      this.#waiting.delete(waiter);
      waiter.onPassed();
    }
  }

  /**
   * Calls onPassed when the SUBSCRIBEs that are open now have their answers. There must be one.
   * @param {number} request the id of a request that was just sent
   * @param {() => void} onPassed
   */
  wait(request, onPassed) {
    this.#waiting.add({ request, onPassed });
  }
}

module.exports = { SubscribeBarrier };
