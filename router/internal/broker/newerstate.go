package broker

import (
	"slices"
	"time"

	"github.com/wamp-operator/wamp-operator/router/internal/cluster/events"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// An older session that has answered a ping (predecessors.go), or was never pinged, may be another client with the same authid. It
// may also be the same device, which has had two connections for a while. Another client's testament must be delivered, but a
// device's retained event must remain. So the broker does both. If an event on a session's behalf, such as a testament, would
// replace the retained event of a newer, open session with the same authid, it is delivered without being retained. The retained
// event is then delivered again.
//
// Each router repeats the retained event for its own subscribers. A single cluster-wide publication could overtake the
// testament, which each router delivers at its own time when the device's previous router is lost.

// retainedByNewerSession returns the retained event that e must not replace, or nil. That applies if the router publishes e on a
// session's behalf, as for a testament, and a newer open session with the same authid has published the retained event. That
// session must have joined within testamentSuppressionWindow.
func (b *Broker) retainedByNewerSession(e *events.Event) *events.Event {
	by, ok := publisherIdentityOf(e)
	if !ok || !by.publishedByRouter {
		return nil
	}
	b.retained.mu.RLock()
	state := b.retained.last(e.Topic)
	b.retained.mu.RUnlock()
	owner, ok := publisherIdentityOf(state)
	if !ok || owner.authIDHash != by.authIDHash || owner.joinedAt <= by.joinedAt {
		return nil
	}
	if time.Since(time.UnixMicro(int64(owner.joinedAt))) >= testamentSuppressionWindow || !b.isSessionOpen(owner.session) {
		return nil
	}
	return state
}

// redeliveredRetainedEvent is a retained event that was delivered a second time, to follow an older session's testament.
type redeliveredRetainedEvent struct {
	event    *events.Event
	audience *audience
}

// deliverKeepingNewerRetained stores and delivers e. An event published on a session's behalf, such as a testament, must not replace
// a newer session's retained event. In that case the retained event is delivered again and returned; otherwise the second
// result is nil. For an event on a session's behalf, recentPublishers.mu must be held.
func (b *Broker) deliverKeepingNewerRetained(e *events.Event, o *options, except *Client) (backpressure, *redeliveredRetainedEvent) {
	var state *events.Event
	if o.retain {
		state = b.retainedByNewerSession(e)
	}
	if state == nil {
		return b.storeAndDeliver(e, o, except), nil
	}
	o.retain = false
	pressure := b.storeAndDeliver(e, o, except)
	// Each router decides for itself whether to retain the event, so forward it to all routers like any retained event.
	e.Everywhere = true
	if e.Stamp == 0 {
		e.Stamp = b.clock.after(state.Stamp)
	}
	return pressure, b.redeliverRetained(state, e)
}

// redeliverRetained delivers a retained event (state) again, so that it follows an older session's testament or similar
// event (late). All routers derive the same publication id and timestamp, so the history contains the redelivery only once.
func (b *Broker) redeliverRetained(state, late *events.Event) *redeliveredRetainedEvent {
	owner, _ := publisherIdentityOf(state)
	e := &events.Event{
		Topic: state.Topic, Publication: late.Publication%wamp.MaxID + 1, Stamp: max(late.Stamp, state.Stamp) + 1,
		Payload: state.Payload, Details: state.Details, Options: owner.addTo(state.Options),
	}
	o, err := parseForDelivery(e.Options, b.rules())
	if err != nil {
		return nil // cannot happen: only events with valid options are retained
	}
	o.retain = false
	if o.publisher != 0 {
		if o.audience == nil {
			o.audience = &audience{}
		}
		o.audience.exclude = append(o.audience.exclude, o.publisher)
		slices.Sort(o.audience.exclude)
	}
	b.storeAndDeliver(e, &o, nil)
	return &redeliveredRetainedEvent{event: e, audience: o.audience}
}

// exportRedelivered passes a retained event to the webhooks again, after they have received an older session's testament on
// its topic. r may be nil.
func (b *Broker) exportRedelivered(r *redeliveredRetainedEvent) {
	if r != nil {
		b.export(r.event, r.audience)
	}
}
