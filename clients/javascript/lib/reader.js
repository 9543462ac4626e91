// Lets a job read the events of a topic.
//
// A subscription's handler hands each event to the job, and returns when the job asks for the next one. So the queue, its
// limit and the gaps are those of any subscription.
'use strict';
const { Flag, waitAny } = require('./flag');

/** @import { EventsOptions, ReadEvent } from '..' */
/** @import { SubscriptionDeclaration } from './events' */
/** @import { JobScope } from './scope' */
/** @typedef {{event?: ReadEvent, notify?: () => unknown}} Item */

/**
 * Yields events until the job has to return.
 * @param {string} uri
 * @param {EventsOptions & {match: string, resume: string, onGap: () => unknown}} options
 * @param {JobScope} job
 * @param {(declaration: SubscriptionDeclaration) => () => void} follow begins a subscription, and returns a function that ends it
 * @returns {AsyncGenerator<ReadEvent, void>}
 */
async function* readEvents(uri, { match, resume, onGap, onPosition }, job, follow) {
  if (job.lease.finishing) return;
  const closed = new Flag();
  const offered = new Flag();
  const taken = new Flag();
  const ends = [closed, job.finish, job.returned];
  /** @type {unknown} */
  let refusal;
  /** @type {Item} */
  let item = {};
  // True once a position or event has arrived. A first event without a position means that the topic has no history, which is reported as a
  // gap.
  let begun = false;
  const reading = { topic: uri, match, position: resume, waiting: 0 };

  /** @param {Item} next */
  function offer(next) {
    item = next;
    taken.clear();
    offered.set();
    return waitAny([taken, ...ends]);
  }

  function offerGap() {
    job.progress.noteGap(reading, false);
    return offer({ notify: onGap });
  }

  const unfollow = follow({
    uri,
    match,
    position: resume,
    onRefused(error) {
      refusal = error;
      closed.set();
    },
    onGap: offerGap,
    onLoss: () => job.progress.noteGap(reading, true),
    onQueued: () => reading.waiting++,
    async onPosition(position) {
      begun = true;
      await offer({ notify: () => onPosition?.(position) });
      reading.position = position;
    },
    async handler(args, kwargs, event) {
      if (!begun && event.position === resume) await offerGap(); // the topic has no history
      begun = true;
      await offer({ event: { ...event, position: event.position ?? '', args, kwargs } });
      reading.position = event.position ?? '';
      reading.waiting--;
    },
  });
  job.progress.readings.add(reading);
  // Clean up here and not in finally, because the job may never resume the generator.
  void waitAny(ends).then(() => {
    job.progress.readings.delete(reading);
    unfollow();
  });
  try {
    for (;;) {
      await waitAny([offered, ...ends]);
      if (job.lease.finishing || job.returned.isSet) return;
      if (refusal) throw refusal;
      offered.clear();
      if (item.event) yield item.event;
      else await item.notify?.();
      taken.set();
    }
  } finally {
    closed.set();
  }
}

module.exports = { readEvents };
