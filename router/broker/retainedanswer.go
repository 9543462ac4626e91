package broker

import (
	"cmp"
	"slices"

	"github.com/wamp-operator/wamp-operator/router/cluster"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// SUBSCRIBED, the retained events and the events queued before SUBSCRIBED are written under subscription.mu, so that no
// later message of a publisher overtakes its events. The events are selected and converted beforehand without that lock,
// while new events are only added to the queue.

// maxPreparedBytes limits the size of the events that are converted in advance for one SUBSCRIBE. They are written in one
// burst, which must not fill a send buffer of the default size, or the remaining retained events would be dropped.
const maxPreparedBytes = 768 << 10

// preparedAnswer holds the events to send after SUBSCRIBED, selected and converted in advance without a lock. The zero value
// means that nothing was prepared.
type preparedAnswer struct {
	// retainedPerRequest[i] holds the retained events to send for the subscription's i-th unanswered SUBSCRIBE. Requests
	// that were added later have no entry.
	latest [][]*cluster.Event
	// converted maps an event to a copy whose payload is in the subscriber's serialization.
	converted map[*cluster.Event]*cluster.Event
}

// convertedOr returns the copy of e in the subscriber's serialization, or e itself if no copy was prepared.
func (p preparedAnswer) convertedOr(e *cluster.Event) *cluster.Event {
	return cmp.Or(p.converted[e], e)
}

// answerWithRetained sends the first SUBSCRIBED of s, followed by the retained events that s asked for. If those are large,
// it waits for a permit from b.readPermits.
func (b *Broker) answerWithRetained(s *subscription) {
	s.mu.Lock()
	small := !slices.ContainsFunc(s.waiting, func(r request) bool { return !areSmall(r.events) })
	s.mu.Unlock()
	if small {
		b.answer(nil, s)
		return
	}
	b.readPermits.acquire()
	defer b.readPermits.release()
	defer s.client.session.AwaitDeferred() // hold the read semaphore until the session has compressed the events
	prepared := b.prepareAnswer(s)
	s.mu.Lock()
	defer s.mu.Unlock()
	if !s.ready { // a publisher may have sent SUBSCRIBED meanwhile, because the event queue was full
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
		prepared.latest = append(prepared.latest, b.selectRetained(s, r))
	}
	to := s.client.session
	bytes := 0
	for _, e := range append(slices.Concat(prepared.latest...), early...) {
		if e.Payload.Format == to.Format() {
			continue
		}
		payload, err := to.Convert(e.Payload)
		if err != nil {
			continue // the later attempt to send the event reports the error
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

// selectRetained returns, for each topic in r.events, the last retained event that the subscriber may receive. The result is
// limited to the newest Limits.RetainedReply events.
func (b *Broker) selectRetained(s *subscription, r request) (found []*cluster.Event) {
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

// sendRetained sends retained events to a new subscriber. Once its send buffer is full, the remaining events are dropped.
// Called with s.mu held.
func (b *Broker) sendRetained(s *subscription, events []*cluster.Event, prepared preparedAnswer) {
	early := publicationsOf(s.early.events)
	events = slices.DeleteFunc(events, func(e *cluster.Event) bool {
		return early[e.Publication] // it was also queued before SUBSCRIBED, and is sent from there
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

// writeRetained sends one retained event. If the events were converted in advance, the session compresses the event later,
// without s.mu. Called with s.mu held.
func (s *subscription) writeRetained(e *cluster.Event, prepared preparedAnswer) error {
	if prepared.latest == nil {
		return s.write(e, markRetained)
	}
	return s.client.session.SendRetained(&wamp.Message{
		Type: wamp.Event, ID: s.id, Publication: e.Publication, Dict: s.details(e, markRetained), Payload: prepared.convertedOr(e).Payload,
	})
}

func markRetained(details *wamp.DictWriter) { details.Bool("retained", true) }
