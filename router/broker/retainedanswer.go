package broker

import (
	"cmp"
	"slices"

	"github.com/wamp-operator/wamp-operator/router/cluster"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// SUBSCRIBED, the retained events and the early events are written under subscription.mu, so that no later message of
// a publisher overtakes its events. They are selected and converted before, while deliveries only add to the early events.

// maxPreparedBytes bounds the converted events of one answer. They are written in one burst, which must not fill a
// connection with the default limit: the remaining retained events would be dropped.
const maxPreparedBytes = 768 << 10

// preparedAnswer is the work for an answer that was done without a lock. The zero value has none.
type preparedAnswer struct {
	// latest has the result of Broker.latest for the first requests of subscription.waiting.
	latest [][]*cluster.Event
	// converted has copies of events, with the payload in the subscriber's serialization.
	converted map[*cluster.Event]*cluster.Event
}

// convertedOr returns the converted copy of an event, or else the event.
func (p preparedAnswer) convertedOr(e *cluster.Event) *cluster.Event {
	return cmp.Or(p.converted[e], e)
}

// answerWithRetained is the first answer of a subscription that has asked for retained events. It may wait for a turn.
func (b *Broker) answerWithRetained(s *subscription) {
	s.mu.Lock()
	light := !slices.ContainsFunc(s.waiting, func(r request) bool { return !areLight(r.events) })
	s.mu.Unlock()
	if light {
		b.answer(nil, s)
		return
	}
	b.turns.take()
	defer b.turns.release()
	defer s.client.session.AwaitDeferred() // the turn also covers the compression
	prepared := b.prepareAnswer(s)
	s.mu.Lock()
	defer s.mu.Unlock()
	if !s.ready { // see answerIfOverdue
		b.answerLocked(nil, s, prepared)
	}
}

func (b *Broker) prepareAnswer(s *subscription) preparedAnswer {
	s.mu.Lock()
	requests := slices.Clone(s.waiting)
	early := slices.Clone(s.early.events)
	s.mu.Unlock()
	prepared := preparedAnswer{converted: map[*cluster.Event]*cluster.Event{}}
	for _, r := range requests {
		prepared.latest = append(prepared.latest, b.latest(s, r))
	}
	to := s.client.session
	bytes := 0
	for _, e := range append(slices.Concat(prepared.latest...), early...) {
		if e.Payload.Format == to.Format() {
			continue
		}
		payload, err := to.Convert(e.Payload)
		if err != nil {
			continue // the attempt to send it reports the error
		}
		bytes += payload.Size()
		if bytes > maxPreparedBytes && len(prepared.converted) > 0 {
			break
		}
		converted := *e
		converted.Payload = payload
		prepared.converted[e] = &converted
	}
	return prepared
}

// latest returns the last retained event of each topic that the subscriber may receive, up to Limits.RetainedReply of
// the newest ones.
func (b *Broker) latest(s *subscription, r request) (found []*cluster.Event) {
	to := s.client.session
	topics := make(map[string]bool, min(len(r.events), b.limits.RetainedReply))
	for _, e := range slices.Backward(r.events) {
		if len(found) == b.limits.RetainedReply {
			break
		}
		if topics[e.Topic] || r.inHistory != nil && r.inHistory(e) || !s.receives(e.Topic) {
			continue
		}
		o, err := parseForDelivery(e.Options, to.Access.Load())
		if err != nil || o.publisher == to.ID || !o.audience.admits(to) {
			continue
		}
		topics[e.Topic] = true
		found = append(found, e)
	}
	slices.Reverse(found)
	return found
}

// replay sends the result of latest to a new subscriber, until the connection is full. Called with s.mu held.
func (b *Broker) replay(s *subscription, events []*cluster.Event, prepared preparedAnswer) {
	early := publicationsOf(s.early.events)
	events = slices.DeleteFunc(events, func(e *cluster.Event) bool {
		return early[e.Publication] // writeEarly sends it
	})
	for i, e := range events {
		if s.client.session.ClientIsSlow() {
			for _, e := range events[i:] {
				b.lostAtStart(s, e, errFull)
			}
			return
		}
		if err := s.writeRetained(e, prepared); err != nil {
			b.lostAtStart(s, e, err)
			continue
		}
		b.counts.delivered.Add(1)
	}
}

// writeRetained sends a retained event. That of a prepared answer is compressed later, without s.mu. Called with s.mu held.
func (s *subscription) writeRetained(e *cluster.Event, prepared preparedAnswer) error {
	if prepared.latest == nil {
		return s.write(e, markRetained)
	}
	return s.client.session.SendRetained(&wamp.Message{
		Type: wamp.Event, ID: s.id, Publication: e.Publication, Dict: s.details(e, markRetained), Payload: prepared.convertedOr(e).Payload,
	})
}

func markRetained(details *wamp.DictWriter) { details.Bool("retained", true) }
