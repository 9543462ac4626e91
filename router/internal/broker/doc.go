// Package broker handles SUBSCRIBE, UNSUBSCRIBE and PUBLISH for the sessions of one replica. It
// registers their subscriptions with the cluster, which forwards the events of other replicas. It also
// stores retained events and the history of topics.
//
// Events of one publisher reach a subscriber in the order of their publication: each is written to
// every subscriber before the publisher's next message is read. A client gets no EVENT before its
// SUBSCRIBED and none after its UNSUBSCRIBED. Retained events follow SUBSCRIBED, before all later
// events. An event that matches several subscriptions of a session is sent once for each.
//
// The subscriber's router decides whether the subscriber may receive an event. The publisher's options are forwarded with
// the event, and subscribers to a pattern only get events on topics that their role may subscribe to.
//
// Every router stores its own copy of the retained events and the history, in a bounded amount of memory and never on disk.
//
// A subscription is visible to publishers as soon as SUBSCRIBE has arrived. Events that arrive before SUBSCRIBED ("early
// events") are queued and sent after it (earlyevents.go). Retained events, and the events of topics with a history, go to
// every router. The publisher's router also queues each event for webhooks (export.go).
//
// # Slow subscribers
//
// A publisher waits up to 250 ms for a subscriber whose send buffer is full (backpressure.go). A subscriber that reads
// little in that time is not waited for again until it has caught up. While other subscribers keep up, these waits use at
// most a tenth of the publisher's time. A publisher that sends less than one event per 250 ms does not wait, until such
// events add up to 64 KiB for that subscriber.
//
// # History
//
// Each event of a history carries a timestamp (its stamp), the id of the publisher's router (its origin), and the stamp of
// that origin's previous event. Each router accepts the events of an origin in that order, and so detects missing events
// (sequencer.go). A position (package wampext) records how far a subscriber has read. A resumable subscription receives a
// position with each event, so that its client can resume at any router (resumable.go). It does not receive the
// events that its client has published with exclude_me (ownevents.go).
//
// A gap notice is an EVENT that warns a resumable subscription that events may be missing. It also states whether a loss is
// proven (historylosses.go). A router that shuts down announces its last event. If a router leaves the cluster in any other
// way, resumable subscriptions get a gap notice (departures.go).
//
// # Readers of stored events
//
// The goroutine that reads the link from another router delivers that router's events, and the calls of all realms wait
// behind it. So a reader of stored events holds the locks that deliveries need only to pick a bounded number of events. It
// checks permissions and audiences and converts payloads after unlocking (catchup.go, retainedanswer.go), and only a few
// readers do so at a time (readlimit.go). A delivery waits for such work only if the subscriber would otherwise lose events
// (replays.go, earlyevents.go).
package broker
