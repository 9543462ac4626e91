package broker

import (
	"cmp"
	"errors"
	"slices"

	"github.com/wamp-operator/wamp-operator/internal/wampext"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/events"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// A subscription is active as soon as SUBSCRIBE has arrived, but SUBSCRIBED is sent only when every
// replica forwards events. Events that arrive in between are kept and sent after SUBSCRIBED: they
// may have been published because of this subscription.

const (
	maxEventsBeforeSubscribed = 1000    // maximum number of events queued before SUBSCRIBED, per subscription
	maxBytesBeforeSubscribed  = 4 << 20 // maximum total size of the events queued before SUBSCRIBED
)

// errQueueFullBeforeSubscribed is logged for an event that is dropped because the queue of events before SUBSCRIBED is full.
var errQueueFullBeforeSubscribed = errors.New("too many events arrived before SUBSCRIBED")

// eventsBeforeSubscribed queues the events that arrive for a subscription before its SUBSCRIBED is sent. subscription.mu guards it.
type eventsBeforeSubscribed struct {
	events []*events.Event
	bytes  int
}

// hasRoom reports whether e still fits into the queue.
func (s *eventsBeforeSubscribed) hasRoom(e *events.Event) bool {
	return len(s.events) < maxEventsBeforeSubscribed && s.bytes+eventSize(e) <= maxBytesBeforeSubscribed
}

// sendSubscribedIfQueueFull sends SUBSCRIBED for s early, to avoid dropping d's event. It does so if the queue of events
// that precede SUBSCRIBED has no room for the event, and the cluster has already confirmed s, so that SUBSCRIBED waits only
// for the retained events to be prepared. Called with s.mu held.
func (d *delivery) sendSubscribedIfQueueFull(s *subscription) {
	if !s.subscribedSent && s.confirmed && !s.settingUp && !s.queuedEvents.hasRoom(d.event) {
		d.event.Via.BeforeLongWork()
		d.broker.sendSubscribedLocked(nil, s, preparedEvents{})
	}
}

// queueUntilSubscribed queues the event until SUBSCRIBED is sent for s. It returns false if the event is dropped for lack of room.
// Called with s.mu held.
func (d *delivery) queueUntilSubscribed(s *subscription) bool {
	// Skip the client's own event. The client sent the PUBLISH before the SUBSCRIBE, and the router has merely started the
	// subscription in advance.
	if s.settingUp && s.client == d.publisher {
		return true
	}
	if d.clone == nil {
		d.clone = cloneEvent(d.event)
		if d.positionAfter != nil { // such a delivery reaches only resumable subscriptions
			d.clone = withPosition(d.clone, *d.positionAfter)
		}
	}
	if !s.queueEvent(d.clone) {
		d.broker.recordUndelivered(Lost, d.event.Topic, s.client.session, errQueueFullBeforeSubscribed)
		return false
	}
	return true
}

// withPosition returns a shallow copy of e whose details include a position in the event history.
func withPosition(e *events.Event, position wampext.Position) *events.Event {
	extended := *e
	extended.Details = extendDict(e.Details, cmp.Or(e.Details.Format, wamp.CBOR), nil, func(w *wamp.DictWriter) {
		w.Str(wampext.PositionKey, position.String())
	})
	return &extended
}

// addPositionsToQueue adds their positions to the history events that s has queued before it became resumable. position precedes
// them all. Called with sequencer.mu and s.mu held.
func (b *Broker) addPositionsToQueue(s *subscription, position wampext.Position) {
	for _, e := range s.takeQueuedEvents() {
		if b.sequencer.findPending(e) != nil {
			continue // s gets the event when the sequencer accepts it
		}
		if sequenceOf(e) != 0 {
			position = position.With(e.Origin, sequenceOf(e))
			e = withPosition(e, position)
		}
		if !s.queueEvent(e) {
			b.recordInitialEventLoss(s, e, errQueueFullBeforeSubscribed)
		}
	}
}

// queueEvent adds e to the queue that waits for SUBSCRIBED, and reports whether there was room. Called with s.mu held.
func (s *subscription) queueEvent(e *events.Event) bool {
	q := &s.queuedEvents
	size := eventSize(e)
	if !q.hasRoom(e) || s.client.broker.limits.Lasting.Take(size) != nil {
		return false
	}
	q.events = append(q.events, e)
	q.bytes += size
	return true
}

// publicationsOf returns the set of the events' publication ids.
func publicationsOf(events []*events.Event) map[wamp.ID]bool {
	ids := make(map[wamp.ID]bool, len(events))
	for _, e := range events {
		ids[e.Publication] = true
	}
	return ids
}

// dropQueuedEvents removes events from the queue that waits for SUBSCRIBED. It removes those for which the function sent
// returns true, because the subscriber receives them in another way. Called with s.mu held.
func (s *subscription) dropQueuedEvents(sent func(*events.Event) bool) {
	s.queuedEvents.events = slices.DeleteFunc(s.queuedEvents.events, func(e *events.Event) bool {
		known := sent(e)
		if known {
			size := eventSize(e)
			s.queuedEvents.bytes -= size
			s.client.broker.limits.Lasting.Give(size)
		}
		return known
	})
}

// takeQueuedEvents removes and returns the events that were queued before SUBSCRIBED, and releases their memory. Called with s.mu
// held.
func (s *subscription) takeQueuedEvents() []*events.Event {
	events := s.queuedEvents.events
	if s.queuedEvents.bytes > 0 {
		s.client.broker.limits.Lasting.Give(s.queuedEvents.bytes)
	}
	s.queuedEvents = eventsBeforeSubscribed{}
	return events
}

// writeQueuedEvents sends the events that arrived before SUBSCRIBED, in order. answered holds the SUBSCRIBE requests that
// have just been answered, with their retained events. A queued event that is one of those is marked as retained, but keeps
// its place, so that it does not overtake an older event. Called with s.mu held.
func (b *Broker) writeQueuedEvents(s *subscription, answered []subscribeRequest, prepared preparedEvents) {
	early := s.takeQueuedEvents()
	unmarked := publicationsOf(early)
	for _, r := range answered {
		for _, e := range r.events {
			delete(unmarked, e.Publication)
		}
	}
	for _, e := range early {
		details := markRetained
		if unmarked[e.Publication] {
			details = func(*wamp.DictWriter) {}
		}
		if err := s.write(prepared.convertedOrOriginal(e), details); err != nil {
			b.recordInitialEventLoss(s, e, err)
			continue
		}
		b.counts.delivered.Add(1)
	}
}

// recordInitialEventLoss counts and logs a queued or retained event that could not be sent after SUBSCRIBED. If the
// subscriber tracks its position in the event history, it will be told that it has missed events. Called with s.mu held.
func (b *Broker) recordInitialEventLoss(s *subscription, e *events.Event, err error) {
	b.recordUndelivered(reasonOf(err), e.Topic, s.client.session, err)
	if s.resumeState != nil {
		s.resumeState.missedEvents = true
	}
}

// write sends the stored event e to the subscriber. The function details adds entries to EVENT.Details. Called with s.mu
// held.
func (s *subscription) write(e *events.Event, details func(*wamp.DictWriter)) error {
	return s.send(e, s.details(e, details))
}

// details returns EVENT.Details for the subscriber, with the custom options of e and the entries that add writes.
func (s *subscription) details(e *events.Event, add func(*wamp.DictWriter)) wamp.Dict {
	return extendDict(e.Details, s.client.session.Format(), nil, func(w *wamp.DictWriter) {
		add(w)
		AddCustomTo(w, CustomOf(e.Options))
		if s.match != wamp.Exact {
			w.Str("topic", e.Topic)
		}
	})
}

// send converts the payload of e to the subscriber's serialization, and sends the EVENT with dict as its details.
func (s *subscription) send(e *events.Event, dict wamp.Dict) error {
	payload, err := s.client.session.Convert(e.Payload)
	if err != nil {
		return err
	}
	m := wamp.Message{Type: wamp.Event, ID: s.id, Publication: e.Publication, Dict: dict, Payload: payload}
	return s.client.session.SendVia(e.Via, &m)
}
