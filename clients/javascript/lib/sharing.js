// A router gives a session the same id each time that it subscribes to a topic, and one UNSUBSCRIBE ends that id. The package
// and Autobahn share a session, so neither may end an id that the other is about to get.
'use strict';

/** The SUBSCRIBE requests of a session that have no answer yet. */
class OpenSubscribes {
  #release;
  /**
   * Maps a topicKey to its unanswered SUBSCRIBE requests, and the subscription ids whose UNSUBSCRIBE is deferred.
   * @type {Map<string, {requests: Set<number>, deferred: Set<number>}>}
   */
  #topics = new Map();

  /**
   * @param {(key: string, subscription: number) => void} release is called for each subscription whose UNSUBSCRIBE was deferred, once all
   *   SUBSCRIBEs for its topic are answered
   */
  constructor(release) {
    this.#release = release;
  }

  /**
   * @param {string} key
   * @param {number} request
   */
  begin(key, request) {
    const topic = this.#topics.get(key) ?? { requests: new Set(), deferred: new Set() };
    topic.requests.add(request);
    this.#topics.set(key, topic);
  }

  /**
   * Records that a SUBSCRIBE was answered. The caller must first record the confirmed subscription, or it could be unsubscribed.
   * @param {string} key
   * @param {number} request
   */
  end(key, request) {
    const topic = this.#topics.get(key);
    topic?.requests.delete(request);
    if (!topic || topic.requests.size > 0) return;
    this.#topics.delete(key);
    for (const subscription of topic.deferred) this.#release(key, subscription);
  }

  /** @param {string} key */
  has(key) {
    return this.#topics.has(key);
  }

  /**
   * Defers a subscription's UNSUBSCRIBE if a SUBSCRIBE for its topic is unanswered, and reports whether it has done so.
   * @param {string} key
   * @param {number} subscription
   */
  defer(key, subscription) {
    this.#topics.get(key)?.deferred.add(subscription);
    return this.#topics.has(key);
  }
}

/**
 * Returns a map key for a topic and match policy. In one session, subscriptions with the same key get the same id from the router.
 * @param {string} uri
 * @param {string | undefined} match
 */
function topicKey(uri, match) {
  return `${match || 'exact'} ${uri}`;
}

module.exports = { OpenSubscribes, topicKey };
