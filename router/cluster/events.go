package cluster

import (
	"slices"

	"github.com/wamp-operator/wamp-operator/router/cluster/control"
	"github.com/wamp-operator/wamp-operator/router/cluster/registry"
	"github.com/wamp-operator/wamp-operator/router/internal/fanout"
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
// them, in the order of the calls. It blocks while the realm has too many events under way to one of them,
// but no longer than 10 s. Then it waits briefly for slow subscribers on other replicas.
func (r *Realm) Publish(e *Event) {
	to := r.node.table.Topics.Audience(r.name, e.Topic)
	if e.Everywhere {
		to = r.node.withAllMembers(to)
	}
	if len(to) == 0 {
		return
	}
	f := frames.Get().(*frame)
	*f = e.frame(frameEvent, r.name)
	for _, receiver := range to {
		sendEvent(e.Publisher, receiver, f)
	}
	*f = frame{}
	frames.Put(f)
	if e.Publisher != nil {
		r.node.slowTopics.wait(e, topicKey{r.name, e.Topic}, to)
	}
}

// withAllMembers returns the receivers of an event, and the other replicas that have no subscriber.
func (n *Node) withAllMembers(subscribed []registry.Receiver) []registry.Receiver {
	to := slices.Clip(subscribed)
	for _, m := range n.table.AllMembers() {
		if m != n.self && !slices.ContainsFunc(subscribed, func(r registry.Receiver) bool { return r.Member == m }) {
			to = append(to, registry.Receiver{Member: m})
		}
	}
	return to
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
	var from fanout.Publisher
	n.host.Kept(w.Realm, func(e *Event) bool {
		f := e.frame(frameKeep, w.Realm)
		return sendEvent(&from, registry.Receiver{Member: w.From}, &f)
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
