package events

import (
	"context"
	"slices"

	"github.com/wamp-operator/wamp-operator/router/cluster/control"
	"github.com/wamp-operator/wamp-operator/router/cluster/internal/wire"
	"github.com/wamp-operator/wamp-operator/router/cluster/registry"
	"github.com/wamp-operator/wamp-operator/router/internal/budget"
	"github.com/wamp-operator/wamp-operator/router/internal/fanout"
)

// Waiter is what a publisher waits for while a subscriber is slow.
type Waiter interface {
	WaitRoom(ctx context.Context) error
}

// Config configures a Router.
type Config struct {
	// Context ends when the router stops.
	Context context.Context
	Self    *registry.Member
	Table   *registry.Table
	// Memory counts the events from other routers that are queued. nil means no limit.
	Memory *budget.Budget
	// Go starts a goroutine.
	Go func(func())
	// Deliver, Keep and Kept are the methods Event, Keep and Kept of cluster.Host.
	Deliver func(realm string, e *Event) Waiter
	Keep    func(realm string, e *Event)
	Kept    func(realm string, yield func(e *Event) bool)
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
	n := &Router{config: c, self: c.Self, table: c.Table}
	n.inbox.Memory = c.Memory
	n.inbox.Go = c.Go
	return n
}

// Receive handles a frame that has arrived on a link, and reports whether it concerns events.
func (n *Router) Receive(from *registry.Member, l *Link, f *wire.Frame) bool {
	switch f.Kind {
	case wire.KindEvent, wire.KindKeep:
		n.onEvent(from, l, f)
	case wire.KindDelivered:
		l.outbox.Confirm(f.Realm, f.Seq)
	case wire.KindSlow, wire.KindSlowOver:
		n.slowTopics.mark(topicKey{f.Realm, f.Text}, from, reportIn(f))
	default:
		return false
	}
	return true
}

// LinkDown removes what a member has reported on links that broke.
func (n *Router) LinkDown(m *registry.Member) { n.slowTopics.forget(m) }

// Publish implements cluster.Realm.Publish, which has the contract.
func (n *Router) Publish(realm string, e *Event) {
	to := n.table.Topics.Audience(realm, e.Topic)
	if e.Everywhere {
		to = n.withAllMembers(to)
	}
	if len(to) == 0 {
		return
	}
	f := e.frame(wire.KindEvent, realm)
	for _, receiver := range to {
		sendEvent(e.Publisher, receiver, &f)
	}
	if e.Publisher != nil {
		n.slowTopics.wait(e, topicKey{realm, e.Topic}, to)
	}
}

// withAllMembers returns the receivers of an event, and the other replicas that have no subscriber.
func (n *Router) withAllMembers(subscribed []registry.Receiver) []registry.Receiver {
	to := slices.Clip(subscribed)
	for _, m := range n.table.AllMembers() {
		if m != n.self && !slices.ContainsFunc(subscribed, func(r registry.Receiver) bool { return r.Member == m }) {
			to = append(to, registry.Receiver{Member: m})
		}
	}
	return to
}

// SendKept sends the kept events of a realm to the replica that requested them.
func (n *Router) SendKept(w control.KeptRequest) {
	var from fanout.Publisher
	n.config.Kept(w.Realm, func(e *Event) bool {
		f := e.frame(wire.KindKeep, w.Realm)
		return sendEvent(&from, registry.Receiver{Member: w.From}, &f)
	})
}
