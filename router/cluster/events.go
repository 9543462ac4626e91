package cluster

import (
	"github.com/wamp-operator/wamp-operator/router/cluster/control"
	"github.com/wamp-operator/wamp-operator/router/cluster/registry"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// Subscribe announces a subscription to the other replicas. done is called when every live replica
// forwards events here. Like Register, it blocks while too many requests are waiting.
func (r *Realm) Subscribe(s Subscription, done func(subscription wamp.ID)) {
	r.node.barriers.subscribing.Add(1)
	r.node.intake.add(r.node.ctx, request{s.Session, func(m *control.Machine) {
		k := r.subscriptionKey(s)
		if _, ok := m.OwnRecord(k); !ok {
			m.InsertOwn(registry.Record{Key: k, Stamp: uint64(m.Now.UnixMicro()), PublicID: s.PublicID}, nil)
		}
		id := m.Table.Topics.FindOrAdd(k).ID
		m.Confirm(func() {
			done(id)
			r.node.barriers.subscribing.Add(-1)
		})
	}})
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
// them, in the order of the calls. If a link is full, it blocks until there is room, but no longer
// than 10 s. Then it blocks while a subscriber on another replica is slow, but no longer than a
// second.
func (r *Realm) Publish(e *Event) {
	var to []*registry.Member
	if e.Everywhere {
		to = r.node.table.AllMembers()
	} else {
		to = r.node.table.Topics.Receivers(r.name, e.Topic)
	}
	if len(to) == 0 {
		return
	}
	f := e.frame(frameEvent, r.name)
	for _, m := range to {
		if m != r.node.self {
			awaitRoom(e.Via, m)
			sendTo(m, &f)
		}
	}
	r.node.slowTopics.wait(e.Via, topicKey{r.name, e.Topic})
}

// RequestKeptEvents requests the events of the realm that the other replicas keep. They are passed to
// Host.Keep. Replicas that are linked later get the same request.
func (r *Realm) RequestKeptEvents() {
	r.node.step(func(m *control.Machine) {
		m.KeptRealms[r.name] = true
		m.Broadcast(&control.KeptEventsRequest{Realm: r.name})
	})
}

// sendKept sends the kept events of a realm to the replica that requested them.
func (n *Node) sendKept(w control.KeptRequest) {
	n.host.Kept(w.Realm, func(e *Event) bool {
		f := e.frame(frameKeep, w.Realm)
		awaitRoom(nil, w.From)
		return sendTo(w.From, &f)
	})
}

func (e *Event) frame(kind frameKind, realm string) frame {
	return frame{
		via: e.Via, kind: kind, call: uint64(e.Publication), stamp: e.Stamp, realm: realm, text: e.Topic,
		details: e.Details, options: e.Options, Payload: e.Payload,
	}
}

func (f *frame) event() *Event {
	return &Event{
		Via: f.via, Topic: f.text, Publication: wamp.ID(f.call), Stamp: f.stamp, Details: f.details, Options: f.options, Payload: f.Payload,
	}
}
