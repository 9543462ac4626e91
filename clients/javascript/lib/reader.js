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
 * @param {(declaration: SubscriptionDeclaration) => () => void} follow begins a subscription, and returns what ends it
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
  // A router names a position before the first event, unless the topic has no history. That counts as a gap.
  let begun = false;

  /** @param {Item} next */
  function offer(next) {
    item = next;
    taken.clear();
    offered.set();
    return waitAny([taken, ...ends]);
  }

  const unfollow = follow({
    uri,
    match,
    position: resume,
    onRefused(error) {
      refusal = error;
      closed.set();
    },
    onGap: () => offer({ notify: onGap }),
    onPosition(position) {
      begun = true;
      return offer({ notify: () => onPosition?.(position) });
    },
    async handler(args, kwargs, event) {
      if (!begun && event.details._position === undefined) await offer({ notify: onGap });
      begun = true;
      await offer({ event: { ...event, position: event.position ?? '', args, kwargs } });
    },
  });
  void waitAny(ends).then(unfollow); // also if the job never asks again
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
