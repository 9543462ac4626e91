package broker

import (
	"errors"
	"slices"

	"github.com/wamp-operator/wamp-operator/router/cluster"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// A subscription is active as soon as SUBSCRIBE has arrived, but SUBSCRIBED is sent only when every
// replica forwards events. Events that arrive in between are kept and sent after SUBSCRIBED: they
// may have been published because of this subscription.

const (
	maxEarlyEvents = 1000    // events that a subscription keeps
	maxEarlyBytes  = 4 << 20 // and their size
)

// errEarly is why an event is not kept.
var errEarly = errors.New("too many events arrived before SUBSCRIBED")

// earlyEvents are the events that wait for SUBSCRIBED. They are guarded by the subscription's mu.
type earlyEvents struct {
	events []*cluster.Event
	bytes  int
}

// hasRoom reports whether an event of that size is within the limits.
func (q *earlyEvents) hasRoom(size int) bool {
	return len(q.events) < maxEarlyEvents && q.bytes+size <= maxEarlyBytes
}

// answerIfOverdue answers a subscription that would lose the event only because its answer is still being prepared.
// Called with s.mu held.
func (d *delivery) answerIfOverdue(s *subscription) {
	if !s.ready && s.confirmed && !s.beginning && !s.early.hasRoom(eventSize(d.event)) {
		d.event.Via.BeforeLongWork()
		d.broker.answerLocked(nil, s, preparedAnswer{})
	}
}

// keepEarly keeps an event until SUBSCRIBED is sent. It reports false if the event is lost. Called with
// s.mu held.
func (d *delivery) keepEarly(s *subscription) bool {
	if s.beginning && s.client == d.publisher { // published before the SUBSCRIBE, which is not handled yet
		return true
	}
	if d.own == nil {
		d.own = cloneEvent(d.event)
	}
	size := eventSize(d.own)
	if !s.early.hasRoom(size) || s.client.broker.limits.Lasting.Take(size) != nil {
		d.broker.undelivered(Lost, d.event.Topic, s.client.session, errEarly)
		return false
	}
	s.early.events, s.early.bytes = append(s.early.events, d.own), s.early.bytes+size
	return true
}

// publicationsOf returns the set of the events' publication ids.
func publicationsOf(events []*cluster.Event) map[wamp.ID]bool {
	ids := make(map[wamp.ID]bool, len(events))
	for _, e := range events {
		ids[e.Publication] = true
	}
	return ids
}

// dropEarly drops the events that are sent in another way. Called with s.mu held.
func (s *subscription) dropEarly(sent func(*cluster.Event) bool) {
	s.early.events = slices.DeleteFunc(s.early.events, func(e *cluster.Event) bool {
		known := sent(e)
		if known {
			size := eventSize(e)
			s.early.bytes -= size
			s.client.broker.limits.Lasting.Give(size)
		}
		return known
	})
}

// takeEarly empties the queue and returns its events. Called with s.mu held.
func (s *subscription) takeEarly() []*cluster.Event {
	events := s.early.events
	if s.early.bytes > 0 {
		s.client.broker.limits.Lasting.Give(s.early.bytes)
	}
	s.early = earlyEvents{}
	return events
}

// writeEarly sends the events that arrived before SUBSCRIBED. Those that the answered requests have found retained are
// marked as such, and keep their place: they must not overtake an older state. Called with s.mu held.
func (b *Broker) writeEarly(s *subscription, answered []request, prepared preparedAnswer) {
	early := s.takeEarly()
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
		if err := s.write(prepared.convertedOr(e), details); err != nil {
			b.lostAtStart(s, e, err)
			continue
		}
		b.counts.delivered.Add(1)
	}
}

// lostAtStart reports an early or retained event that was not sent. A follower gets a gap notice. Called with s.mu held.
func (b *Broker) lostAtStart(s *subscription, e *cluster.Event, err error) {
	b.undelivered(reasonOf(err), e.Topic, s.client.session, err)
	if s.follower != nil {
		s.follower.gap = true
	}
}

// write sends a stored event. Details adds to EVENT.Details. Called with s.mu held.
func (s *subscription) write(e *cluster.Event, details func(*wamp.DictWriter)) error {
	return s.send(e, s.details(e, details))
}

// details returns EVENT.Details for the subscriber, with the entries that add writes.
func (s *subscription) details(e *cluster.Event, add func(*wamp.DictWriter)) wamp.Dict {
	return extend(e.Details, s.client.session.Format(), nil, func(w *wamp.DictWriter) {
		add(w)
		if s.match != wamp.Exact {
			w.Str("topic", e.Topic)
		}
	})
}

// send is write with the result of details.
func (s *subscription) send(e *cluster.Event, dict wamp.Dict) error {
	payload, err := s.client.session.Convert(e.Payload)
	if err != nil {
		return err
	}
	return s.client.session.SendVia(e.Via, &wamp.Message{Type: wamp.Event, ID: s.id, Publication: e.Publication, Dict: dict, Payload: payload})
}
