package cluster

import (
	"github.com/wamp-operator/wamp-operator/router/cluster/control"
	"github.com/wamp-operator/wamp-operator/router/cluster/registry"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// Subscribe announces a subscription to the other replicas. done is called when every live replica
// forwards events here. Like Register, it blocks while too many requests are waiting.
func (r *Realm) Subscribe(s Subscription, done func(subscription wamp.ID)) {
	r.node.subscribing.Add(1)
	r.node.core.Submit(r.node.ctx, s.Via, r.name, s.Session, func(m *control.Machine) {
		k := r.subscriptionKey(s)
		_, ok := m.OwnRecord(k)
		if !ok {
			m.InsertOwn(registry.Record{Key: k, Stamp: uint64(m.Now.UnixMicro()), PublicID: s.PublicID}, nil)
		}
		id := m.Table.Topics.FindOrAdd(k).ID
		m.Confirm(func() {
			done(id)
			r.node.subscribing.Add(-1)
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

// Publish sends an event to the other replicas that have subscribers of its topic, or to all of
// them, in the order of the calls. It blocks while the realm has too many events under way to one of them,
// as long as that one delivers some every 10 s. Then it waits briefly for slow subscribers on other replicas.
func (r *Realm) Publish(e *Event) { r.node.events.Publish(r.name, e) }

// RequestKeptEvents requests the events of the realm that the other replicas keep. They are passed to
// Host.Keep. Replicas that are linked later get the same request.
func (r *Realm) RequestKeptEvents() {
	r.node.step(func(m *control.Machine) {
		m.KeptRealms[r.name] = true
		m.Broadcast(&control.KeptEventsRequest{Realm: r.name})
	})
}
