package events

import (
	"github.com/wamp-operator/wamp-operator/internal/netio/backlog"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/fanout"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/wire"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// Event is a publication on its way to the subscribers of a topic.
type Event struct {
	// Via batches the writes of the goroutine that has read the publication from a connection. It may be nil, and must not
	// be kept with a copy of the event.
	Via *backlog.Via
	// Publisher is the flow-control state of a local publisher, or nil if the publisher cannot be slowed down. It must not
	// be kept with a copy of the event.
	Publisher   *fanout.Publisher
	Topic       string
	Publication wamp.ID
	// Stamp is the time of publication, in microseconds since 1970, by the clock of the publisher's router.
	Stamp uint64
	// Details holds EVENT.Details, without the entries that depend on the subscription.
	Details wamp.Dict
	// Options are the PUBLISH.Options that other routers need: who is eligible or excluded, and
	// retain. It is the zero Dict if there are none.
	Options wamp.Dict
	Payload wamp.Payload
	// Everywhere sends the event to every router, not only to those with subscribers.
	Everywhere bool
	// Origin and Previous order the events in an event history. Origin identifies the publisher's broker, and Previous is
	// the publication time of that broker's preceding event. They are not sent to other routers.
	Origin   uint32
	Previous uint64
}

// Size returns the bytes of the event's details, options and payload.
func (e *Event) Size() int { return len(e.Details.Raw) + len(e.Options.Raw) + e.Payload.Size() }

func (e *Event) message(realm string) wire.Event {
	return wire.Event{
		Realm:       realm,
		Topic:       e.Topic,
		Publication: e.Publication,
		Timestamp:   e.Stamp,
		Details:     e.Details,
		Options:     e.Options,
		Payload:     e.Payload,
	}
}

func eventIn(via *backlog.Via, m *wire.Event) *Event {
	return &Event{
		Via:         via,
		Topic:       m.Topic,
		Publication: m.Publication,
		Stamp:       m.Timestamp,
		Details:     m.Details,
		Options:     m.Options,
		Payload:     m.Payload,
	}
}
