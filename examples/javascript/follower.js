// Prints each event of com.example.greeting once, also across reconnects. See docs/events.md.
'use strict';
const { run, sleep } = require('./connection');

let position = ''; // outlives the session; empty is the present

run(async (session, { done }) => {
  let published;
  const subscription = await session.subscribe('com.example.greeting', () => published?.abort());
  while (!done.aborted) {
    published = new AbortController();
    const page = await session.call('wamp.subscription.get_events', [subscription.id], { position });
    if (!position) console.log('following');
    if (page.kwargs.gap) console.log('events may be missing');
    for (const event of page.args) console.log('event', ...(event.args ?? []));
    position = page.kwargs.position;
    if (page.args.length === 0) await sleep(5000, null, { signal: published.signal }).catch(() => {});
  }
});
