// Package events sends publications to the routers that have subscribers, and passes those of other routers to the
// broker.
//
// Every router has the subscriptions of the whole cluster. So the publisher's router sends one wire.Event directly
// to each router with a matching subscriber, and the receiver matches it against its own subscribers. No event is
// forwarded or sent again. An event therefore arrives at most once, and the events of one publisher arrive in their
// order. Those on a link that breaks are lost.
//
// # Backpressure
//
// A publisher is slowed down for three reasons, each for a bounded time:
//
//   - The link to a receiver is full (awaitRoom).
//   - Its realm has too many unconfirmed events on that link. Package fanout has that protocol, and a [Link]
//     connects it with frames. A large event passes that window in fragments (fragments.go).
//   - A subscriber at the receiver is slow. The receiver reports that with wire.Slow, and ends it with
//     wire.SlowOver. The report also ends with the link, so a lost frame cannot slow a topic for ever
//     (slowtopics.go).
//
// # Locks
//
// The locks of this package are leaves: only the output of a link is locked under them.
package events
