package events

import (
	"context"
	"slices"

	"github.com/wamp-operator/wamp-operator/internal/budget"
	"github.com/wamp-operator/wamp-operator/internal/netio/backlog"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/control"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/fanout"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/wire"
	"github.com/wamp-operator/wamp-operator/router/internal/registry"
)

// Waiter lets a publisher block until a slow subscriber has caught up.
type Waiter interface {
	WaitRoom(ctx context.Context) error
	// OthersKeepUp reports whether the event has other subscribers on this router that are not slow. Waiting for the slow
	// subscriber would delay them.
	OthersKeepUp() bool
}

// Config configures a Router.
type Config struct {
	// Context ends when the router stops.
	Context context.Context
	Self    *registry.Member
	Table   *registry.Table
	// Memory is the budget for queued events from other routers. nil means no limit.
	Memory *budget.Budget
	// Go starts a goroutine.
	Go func(func())
	// Deliver passes an event to the local subscribers, StoreRetained stores an event that another router has retained, and
	// ListRetained lists the stored events. They are the methods Event, Keep and Kept of cluster.Host.
	Deliver       func(realm string, e *Event) Waiter
	StoreRetained func(realm string, e *Event)
	ListRetained  func(realm string, yield func(e *Event) bool)
}

// Router sends the events of this router to the others, and delivers theirs.
type Router struct {
	config Config
	self   *registry.Member
	table  *registry.Table

	inbox          fanout.Inbox // events from other routers that the link's reader does not deliver itself
	slowTopics     slowTopics
	reportedTopics reportedTopics
}

// New returns a Router.
func New(c Config) *Router {
	r := &Router{config: c, self: c.Self, table: c.Table}
	r.inbox.Memory = c.Memory
	r.inbox.Go = c.Go
	return r
}

// Receive handles a frame that has arrived on a link, and reports whether it concerns events.
func (r *Router) Receive(from *registry.Member, l *Link, f *wire.Frame) bool {
	switch f.Kind {
	case wire.KindEvent, wire.KindStoredEvent:
		r.onEvent(from, l, f)
	case wire.KindFragment:
		fragment := f.Fragment()
		l.reassembly.add(&fragment, r.config.Memory)
		r.confirmInOrder(fanout.Source{Router: string(from.ID), Realm: fragment.Realm}, l, fragment.Header)
	case wire.KindEventsAck:
		delivered := f.EventsAck()
		l.outbox.Confirm(delivered.Realm, delivered.Position)
	case wire.KindSlowSubscriber:
		slow := f.SlowSubscriber()
		r.slowTopics.set(topicKey{slow.Realm, slow.Topic}, from, reportOf(slow.OthersKeepUp))
	case wire.KindSlowSubscriberCleared:
		over := f.SlowSubscriberCleared()
		r.slowTopics.set(topicKey{over.Realm, over.Topic}, from, noneSlow)
	default:
		return false
	}
	return true
}

// onEvent handles an event from another router. It delivers the event on the goroutine that reads the link, or queues a copy
// for later delivery.
func (r *Router) onEvent(from *registry.Member, l *Link, f *wire.Frame) {
	event := f.Event()
	source := fanout.Source{Router: string(from.ID), Realm: event.Realm}
	if event.Fragmented {
		payload, complete := l.reassembly.take(&event)
		if !complete {
			r.confirmInOrder(source, l, event.Header)
			return
		}
		event.Payload = payload
	}
	if !r.inbox.MustQueue(source, event.Header) {
		r.deliver(from, f.Via, f.Kind, &event)
		if event.Header.Confirm {
			l.ConfirmEvents(event.Realm, event.Header.Position)
		}
		return
	}
	own := f.Copy()
	queued := own.Event()
	size := wire.Size(own)
	if event.Fragmented { // the reassembled payload needs no further copy
		queued.Payload = event.Payload
		size += event.Payload.Size()
	}
	r.inbox.Add(source, fanout.Event{
		Position: event.Header.Position,
		Bytes:    size,
		Link:     l,
		Deliver:  func(via *backlog.Via) { r.deliver(from, via, own.Kind, &queued) },
	})
}

// confirmInOrder acknowledges, for flow control, a received frame that has no event to deliver. Acknowledgements are
// cumulative, so this one is queued behind any earlier events that are still undelivered.
func (r *Router) confirmInOrder(source fanout.Source, l *Link, header fanout.Header) {
	switch {
	case r.inbox.MustQueue(source, header):
		r.inbox.Add(source, fanout.Event{Position: header.Position, Link: l, Deliver: func(*backlog.Via) {}})
	case header.Confirm:
		l.ConfirmEvents(source.Realm, header.Position)
	}
}

func (r *Router) deliver(from *registry.Member, via *backlog.Via, kind wire.Kind, event *wire.Event) {
	if kind == wire.KindStoredEvent {
		r.config.StoreRetained(event.Realm, eventIn(via, event))
		return
	}
	slow := r.config.Deliver(event.Realm, eventIn(via, event))
	if slow != nil {
		r.reportSlow(from, topicKey{event.Realm, event.Topic}, slow)
	}
}

// LinkDown discards m's reports of slow subscribers after the links to m broke.
func (r *Router) LinkDown(m *registry.Member) { r.slowTopics.forget(m) }

// Publish sends e to the other routers that need it, and may block while they are slow. See cluster.Realm.Publish.
func (r *Router) Publish(realm string, e *Event) {
	to := r.table.Topics.Audience(realm, e.Topic)
	if e.Everywhere {
		to = r.withAllMembers(to)
	}
	if len(to) == 0 {
		return
	}
	event := e.message(realm)
	for _, receiver := range to {
		send(e.Publisher, e.Via, receiver, event, false)
	}
	if e.Publisher != nil {
		r.slowTopics.wait(e, topicKey{realm, e.Topic}, to)
	}
}

// withAllMembers returns the receivers of an event that goes to every router: the given routers with subscribers, and all
// other routers.
func (r *Router) withAllMembers(subscribed []registry.Receiver) []registry.Receiver {
	to := slices.Clip(subscribed)
	for _, m := range r.table.AllMembers() {
		if m != r.self && !slices.ContainsFunc(subscribed, func(s registry.Receiver) bool { return s.Member == m }) {
			to = append(to, registry.Receiver{Member: m})
		}
	}
	return to
}

// SendRetained sends a realm's stored events, such as retained events, to the router that requested them.
func (r *Router) SendRetained(w control.KeptRequest) {
	var from fanout.Publisher
	r.config.ListRetained(w.Realm, func(e *Event) bool {
		return send(&from, e.Via, registry.Receiver{Member: w.From}, e.message(w.Realm), true)
	})
}
