package broker

import (
	"slices"
	"time"

	"github.com/wamp-operator/wamp-operator/router/cluster"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// A device whose restart changes both its instance name and its testament looks like a sibling (successors.go). The
// testament of a sibling must be delivered, and the state of a restarted device must remain. So both happen: a late event
// that would replace the retained event of a younger, open session with the same authid is delivered without being
// retained, and that retained event is delivered again.
//
// Each replica repeats the event for its own subscribers. One publication for all could overtake the testament, which each
// replica delivers at its own time when the device's earlier router is lost.

// newerState returns the retained event that a late event must not replace, or nil.
func (b *Broker) newerState(e *cluster.Event) *cluster.Event {
	by, ok := authorOf(e)
	if !ok || !by.late {
		return nil
	}
	b.retained.mu.RLock()
	state := b.retained.last(e.Topic)
	b.retained.mu.RUnlock()
	owner, ok := authorOf(state)
	if !ok || owner.client != by.client || owner.joined <= by.joined {
		return nil
	}
	if time.Since(time.UnixMicro(int64(owner.joined))) >= successionTime || !b.listed(owner.session) {
		return nil
	}
	return state
}

// repetition is a retained event that was delivered again.
type repetition struct {
	event    *cluster.Event
	audience *audience
}

// deliverKeepingState is storeAndDeliver for an event that may be late. The repetition is nil unless there is a newer state.
// For a late event, successors.mu must be held.
func (b *Broker) deliverKeepingState(e *cluster.Event, o *options, except *Client) (backpressure, *repetition) {
	var state *cluster.Event
	if o.retain {
		state = b.newerState(e)
	}
	if state == nil {
		return b.storeAndDeliver(e, o, except), nil
	}
	o.retain = false
	readers := b.storeAndDeliver(e, o, except)
	// The other replicas decide for themselves, so they get the event like any retained one.
	e.Everywhere = true
	if e.Stamp == 0 {
		e.Stamp = b.clock.after(state.Stamp)
	}
	return readers, b.repeat(state, e)
}

// repeat delivers a retained event again after a late one. All replicas derive the same id and stamp, so a history has
// the repetition once.
func (b *Broker) repeat(state, late *cluster.Event) *repetition {
	owner, _ := authorOf(state)
	e := &cluster.Event{
		Topic: state.Topic, Publication: late.Publication%wamp.MaxID + 1, Stamp: max(late.Stamp, state.Stamp) + 1,
		Payload: state.Payload, Details: state.Details, Options: owner.addTo(state.Options),
	}
	o, err := parseForDelivery(e.Options, b.rules())
	if err != nil {
		return nil // stored options are valid
	}
	o.retain = false
	o.recorded = !o.audience.bySession() && b.history.Load().wants(e.Topic) // the publisher's exclusion does not prevent that
	if o.publisher != 0 {
		if o.audience == nil {
			o.audience = &audience{}
		}
		o.audience.exclude = append(o.audience.exclude, o.publisher)
		slices.Sort(o.audience.exclude)
	}
	b.storeAndDeliver(e, &o, nil)
	return &repetition{event: e, audience: o.audience}
}

// exportRepetition passes a repetition to the webhooks that have got the late event. r may be nil.
func (b *Broker) exportRepetition(r *repetition) {
	if r != nil {
		b.export(r.event, r.audience)
	}
}
