// Keeps the subscription of a topic at the router for all its handlers.
//
// A session has one subscription for each topic, which follows the history from the position in its first SUBSCRIBE. A
// further SUBSCRIBE only fetches the retained events, which directly follow its answer. No UNSUBSCRIBE is sent while a
// SUBSCRIBE is open, because the answer would then confirm a subscription that has ended.
'use strict';
const { SessionLostError } = require('./errors');
const { SUBSCRIBE, UNSUBSCRIBE } = require('./messages');
const { topicKey } = require('./sharing');

/** @import { Subscription } from './events' */
/** @import { Session } from './session' */

class Topic {
  /** @type {Set<Subscription>} */
  subscriptions = new Set();

  #match;
  #key;
  #onChange;
  #onGap;
  /** The history position of the last received event, or undefined if no handler resumes. @type {string | undefined} */
  #position;
  /** The session to which #id belongs. @type {Session | undefined} */
  #session;
  /** The id of the subscription, or 0. */
  #id = 0;
  /** The answer to the pending SUBSCRIBE. @type {Promise<unknown> | undefined} */
  #pendingSubscribe;
  /** True if the pending SUBSCRIBE was sent for removed handlers, and the current handlers need another history position. */
  #outdated = false;
  /** True while unsubscribed because the only handler's queue was full. The routers' history keeps the missed events. */
  #paused = false;
  /** True once the service is stopping, and sends no further SUBSCRIBE. */
  #closed = false;
  /** The handlers for which retained events are yet to be requested in #session. @type {Set<Subscription>} */
  #wantRetained = new Set();
  /** The handlers for which the last answered SUBSCRIBE requested retained events. @type {Set<Subscription>} */
  #getRetained = new Set();

  /**
   * @param {string} uri
   * @param {string} match
   * @param {() => void} onChange is called when the topic needs a new SUBSCRIBE, or is no longer used
   * @param {() => void} onGap is called if a handler without onGap may have missed events while the topic was not subscribed
   */
  constructor(uri, match, onChange, onGap) {
    this.uri = uri;
    this.action = `subscribe to ${uri}`;
    this.#match = match;
    this.#key = topicKey(uri, match);
    this.#onChange = onChange;
    this.#onGap = onGap;
  }

  /** Whether the topic has no handler and no pending SUBSCRIBE. */
  get idle() {
    return this.subscriptions.size === 0 && !this.#pendingSubscribe;
  }

  /**
   * Adds a subscription, or applies the options of its new handler.
   * @param {Subscription} subscription
   */
  add(subscription) {
    const { position } = subscription;
    if (this.subscriptions.size === 0) {
      if (this.#pendingSubscribe && position !== this.#position) this.#outdated = true;
      this.#position = position;
    }
    this.subscriptions.add(subscription);
    // Resume a topic that was paused for a handler's full queue, so that the new handler does not wait for the slow one.
    this.#paused = false;
    subscription.confirmed ||= this.#id !== 0 && !this.#outdated && !this.#session?.retired.isSet;
    if (subscription.declaration.retained) this.#wantRetained.add(subscription);
    else this.#wantRetained.delete(subscription);
    if (position === undefined) return;
    this.#position ??= position;
    if (position === '') subscription.position = this.#position;
    else if (position !== this.#position) this.#forgetPositions();
  }

  /**
   * Discards the history positions and starts with new events, because the handlers had reached different positions when the Service
   * stopped, or none of them resumes any more.
   */
  #forgetPositions() {
    this.#position = '';
    for (const subscription of this.subscriptions) {
      if (!subscription.position) continue;
      subscription.position = '';
      subscription.confirmed = true; // makes the next SUBSCRIBED report a gap
    }
  }

  /** @param {Subscription} subscription */
  remove(subscription) {
    subscription.end();
    this.subscriptions.delete(subscription);
    this.#wantRetained.delete(subscription);
    if (this.idle) this.#unsubscribe();
  }

  /** @param {Session} session */
  isOpen(session) {
    if (this.subscriptions.size === 0 || this.#paused || this.#closed) return true;
    return this.#isSubscribed(session) && this.#wantRetained.size === 0 && !this.#outdated;
  }

  /**
   * Sends SUBSCRIBE until session has the subscription that the handlers need. It may be called concurrently.
   * @param {Session} session
   */
  async open(session) {
    while (!this.isOpen(session)) await (this.#pendingSubscribe ?? this.#subscribe(session));
  }

  /**
   * Unsubscribes because the service is stopping. The handlers still get the events that precede the router's answer.
   * @param {Session | undefined} session
   */
  async close(session) {
    this.#closed = true;
    for (const subscription of this.subscriptions) subscription.abandonSkipped();
    if (!session) return;
    await Promise.allSettled([this.#pendingSubscribe]);
    if (!this.#isSubscribed(session)) return;
    const id = this.#id;
    const sharedWithAutobahn = session.autobahnSubscribes(id) || session.openSubscribes.has(this.#key);
    // Ignore an error: the subscription is gone in that case too.
    if (!sharedWithAutobahn) await session.request(UNSUBSCRIBE, [id]).answer.catch(() => {});
    session.subscribers.delete(id);
  }

  /** @param {Session} session */
  #isSubscribed(session) {
    return this.#session === session && session.subscribers.has(this.#id);
  }

  /** @param {Session} session */
  #subscribe(session) {
    const fresh = !this.#isSubscribed(session);
    const resumes = [...this.subscriptions].some(({ position }) => position !== undefined);
    // A position that this router does not advance would later replay the events that it has delivered.
    if (fresh && !resumes && this.#position) this.#forgetPositions();
    const retained = this.#chooseRetained(session, fresh);
    // By default, a handler gets the retained events in each session.
    const wantsAll = retained.size > 0 && Boolean(this.#position) && session !== this.#session && !this.#insistsOnResume();
    const options = {
      match: this.#match,
      _position: resumes ? this.#position : undefined,
      _subscriber: resumes ? session.settings.subscriber : undefined,
      get_retained: retained.size > 0 || undefined,
      _all_retained: wantsAll || undefined,
    };
    const { answer, id: request } = session.request(SUBSCRIBE, [options, this.uri], ([, , id]) => {
      this.#session = session;
      this.#id = id;
      session.subscribers.set(id, (message, data) => this.#receive(message, data));
      session.openSubscribes.end(this.#key, request);
      if (this.#settle()) this.#confirm(fresh, retained);
    });
    session.openSubscribes.begin(this.#key, request);
    this.#pendingSubscribe = answer;
    answer.catch((error) => {
      session.openSubscribes.end(this.#key, request);
      this.#settle();
      if (error instanceof SessionLostError || error.error === 'wamp.error.unavailable') return;
      for (const subscription of [...this.subscriptions]) void subscription.reportRefusal(error);
    });
    return answer;
  }

  /** Reports whether a handler has set the option resume to true or to a position. */
  #insistsOnResume() {
    return [...this.subscriptions].some(({ position, declaration }) => position !== undefined && !declaration.byDefault);
  }

  /**
   * Returns the handlers that get the retained events of the next SUBSCRIBE. One that resumes brings only those that the history does not
   * cover, so a new handler gets them from a further SUBSCRIBE.
   * @param {Session} session
   * @param {boolean} fresh
   */
  #chooseRetained(session, fresh) {
    const wanting = session === this.#session ? this.#wantRetained : this.subscriptions;
    const partial = fresh && Boolean(this.#position);
    const isNew = (/** @type {Subscription} */ subscription) => this.#wantRetained.has(subscription) && !subscription.continues;
    return new Set([...wanting].filter((subscription) => subscription.declaration.retained && !(partial && isNew(subscription))));
  }

  /** Records that the SUBSCRIBE has succeeded or failed, and reports whether its subscription is still wanted. */
  #settle() {
    const wanted = this.subscriptions.size > 0 && !this.#outdated;
    this.#pendingSubscribe = undefined;
    this.#outdated = false;
    if (!wanted) this.#unsubscribe();
    return wanted;
  }

  /**
   * @param {boolean} fresh whether the subscription has just begun
   * @param {Set<Subscription>} retained
   */
  #confirm(fresh, retained) {
    this.#getRetained = retained;
    for (const subscription of this.subscriptions) {
      if (fresh) subscription.noteSubscribed();
      // Without a history position, events missed since the previous subscription cannot be fetched, so report a gap.
      if (fresh && subscription.confirmed && subscription.position === '') {
        if (subscription.declaration.onGap) subscription.reportGap();
        else this.#onGap();
      }
      if (retained.has(subscription)) this.#wantRetained.delete(subscription);
      subscription.confirmed = true;
      subscription.refusal = undefined;
    }
  }

  #unsubscribe() {
    const session = this.#session;
    if (session?.subscribers.delete(this.#id)) session.unsubscribe(this.#key, this.#id);
    this.#id = 0;
    if (this.idle) this.#onChange();
  }

  /**
   * @param {any[]} message
   * @param {import('./serializer').Received} data
   */
  #receive(message, data) {
    const details = message[3];
    if (details._position !== undefined && this.#pauseIfBehind()) return;
    if (this.#position !== undefined) this.#position = details._position ?? this.#position;
    const alone = this.subscriptions.size === 1 && !this.#session?.autobahnSubscribes(this.#id);
    // If the topic has several handlers, each decodes its own copy of the event, because a handler may modify the arguments.
    const decoded = alone ? message : undefined;
    for (const subscription of this.subscriptions) {
      if (details.retained !== true || this.#getRetained.has(subscription)) subscription.receive(details, data, decoded);
    }
  }

  /**
   * Unsubscribes while the queue of the topic's only handler is full, and reports whether it has done so. The missed events are later
   * fetched from the history.
   */
  #pauseIfBehind() {
    const [subscription] = this.subscriptions;
    if (this.subscriptions.size !== 1 || !subscription.full || !subscription.position) return false;
    if (this.#session?.openSubscribes.has(this.#key) || this.#session?.autobahnSubscribes(this.#id)) return false;
    this.#paused = true;
    subscription.skipped = true;
    if (this.#closed) subscription.abandonSkipped();
    this.#unsubscribe();
    subscription.onQueueSpace = () => {
      this.#paused = false;
      this.#onChange();
    };
    return true;
  }
}

exports.Topic = Topic;
