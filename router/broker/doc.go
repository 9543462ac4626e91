// Package broker handles SUBSCRIBE, UNSUBSCRIBE and PUBLISH for the sessions of one replica. It
// registers their subscriptions with the cluster, which forwards the events of other replicas. It also
// stores retained events and the history of topics.
//
// This package is not a public API. Its released names keep working.
//
// Events of one publisher reach a subscriber in the order of their publication: each is written to
// every subscriber before the publisher's next message is read. A client gets no EVENT before its
// SUBSCRIBED and none after its UNSUBSCRIBED. Retained events follow SUBSCRIBED, before all later
// events. An event that matches several subscriptions of a session is sent once for each.
//
// The replica of a subscriber decides whether it may receive an event. The publisher's options are
// forwarded with the event, and subscribers to a pattern only get events on topics that their role may
// subscribe to.
//
// Stored events are on every replica, in bounded memory, and not on disk.
//
// A subscription is in the lists as soon as SUBSCRIBE has arrived. Events that come before SUBSCRIBED are kept and
// written behind it (earlyevents.go). Retained events, and those of topics with a history, go to every replica. The
// publisher's replica also queues an event for webhooks (export.go).
//
// # Slow subscribers
//
// A publisher waits up to 250 ms for a subscriber whose connection is full (backpressure.go). A subscriber that reads
// little in that time is not waited for again until it has caught up. While other subscribers keep up, these waits take
// at most a tenth of the publisher's time. A publisher with less than one event in 250 ms does not wait, until such
// events add up to 64 KiB for that subscriber.
//
// # History
//
// An event of a history names its origin, the publisher's replica, and that replica's event before it. Each replica
// admits the events of an origin in that order, and so notices holes (journal.go). From a position (package position) a
// subscriber resumes at any replica (follower.go). A replica that stops announces its last event. Any other departure
// causes a gap notice (departures.go). A gap notice also states whether a loss is proven (historylosses.go).
//
// # Readers of stored events
//
// A link's reader delivers events, and the calls of all realms wait behind it. So the locks that a delivery needs are held
// only to pick a bounded number of stored events. Permissions, audiences and conversion follow without them (catchup.go,
// retainedanswer.go), for a few readers at a time (turns.go). A delivery waits for such work only where the subscriber would
// otherwise lose events (pins.go, earlyevents.go).
package broker
