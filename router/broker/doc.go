// Package broker handles SUBSCRIBE, UNSUBSCRIBE and PUBLISH for the sessions of one replica. It
// registers their subscriptions with the cluster, which forwards the events of other replicas. It also
// stores retained events and the history of topics.
//
// This package is importable only for compatibility: its released names keep working, and none are added.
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
package broker
