// Package events sends publications to the routers that have subscribers, and passes the publications of other routers to
// the local broker.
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
//   - The link to a receiver is full (waitWhileLinkFull).
//   - Its realm has too many unconfirmed events on that link. Package fanout has that protocol, and a [Link]
//     connects it with frames. A large event passes that window in fragments (fragments.go).
//   - A subscriber at the receiver is slow. The receiver reports that with wire.SlowSubscriber, and ends it with
//     wire.SlowSubscriberCleared. The report also ends with the link, so a lost frame cannot slow a topic for ever
//     (slowtopics.go).
//
// # Locks
//
// While a mutex of this package is held, the only other lock that may be taken is that of a link's output.
package events
