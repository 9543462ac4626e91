package cluster

import (
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/control"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/events"
	"github.com/wamp-operator/wamp-operator/router/internal/registry"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// Subscribe announces a subscription to the other replicas. done is called when every live replica
// forwards events here. Like Register, it blocks while too many requests are waiting.
func (r *Realm) Subscribe(s Subscription, done func(subscription wamp.ID)) {
	r.node.pendingSubscriptions.Add(1)
	r.node.core.Submit(r.node.ctx, s.Via, r.name, s.Session, func(m *control.Machine) {
		k := r.subscriptionKey(s)
		_, ok := m.OwnRecord(k)
		if !ok {
			m.InsertOwn(registry.Record{Key: k, Stamp: uint64(m.Now.UnixMicro()), PublicID: s.PublicID}, nil)
		}
		id := m.Table.Topics.FindOrAdd(k).ID
		m.Confirm(func() {
			done(id)
			r.node.pendingSubscriptions.Add(-1)
		})
	})
}

// Unsubscribe removes a subscription.
func (r *Realm) Unsubscribe(s Subscription) {
	r.node.stepInOrder(s.Session, func(m *control.Machine) {
		m.RemoveOwn(r.subscriptionKey(s))
		m.EndStep()
	})
}

func (r *Realm) subscriptionKey(s Subscription) registry.RecordKey {
	return registry.RecordKey{Kind: registry.SubscriptionRecord, Realm: r.name, URI: s.Topic, Match: s.Match, Session: s.Session}
}

// Publish sends an event to the other replicas that have subscribers of its topic, or to all of them. Events keep the order
// in which Publish was called. It blocks while the realm has too many events in transit to another replica, as long as some
// of them are delivered every 10 s. Then it waits briefly for slow subscribers on other replicas.
func (r *Realm) Publish(e *events.Event) { r.node.events.Publish(r.name, e) }

// RequestKeptEvents asks the other replicas for the realm's retained events and event history, which are passed to
// Host.Keep. Replicas that are linked later get the same request.
func (r *Realm) RequestKeptEvents() {
	r.node.step(func(m *control.Machine) {
		m.KeptRealms[r.name] = true
		m.Broadcast(&control.KeptEventsRequest{Realm: r.name})
	})
}
