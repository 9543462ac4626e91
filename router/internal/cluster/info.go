package cluster

import (
	"slices"
	"strconv"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/router/internal/registry"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// Member returns the ID of this router process: the replica's name plus a random part that changes with each restart.
func (n *Node) Member() string { return string(n.self.ID) }

// Members returns the sorted names of the replicas in the cluster, including this one.
func (n *Node) Members() []string {
	n.core.Lock()
	defer n.core.Unlock()
	names := []string{n.self.Replica}
	for _, p := range n.m.Peers {
		if p.Live() {
			names = append(names, p.Replica)
		}
	}
	slices.Sort(names)
	return names
}

// Size returns the number of routers that this one knows, including itself. It takes no lock.
func (n *Node) Size() (routers int) {
	for range n.table.Members.Range {
		routers++
	}
	return routers
}

// ListHash returns a hash of all registrations in the cluster. It is equal on all replicas once all changes have been
// replicated.
func (n *Node) ListHash() string {
	n.core.Lock()
	defer n.core.Unlock()
	return strconv.FormatUint(n.m.ListHash(), 16)
}

// Procedure describes the procedure with key, and reports whether it has callees.
func (n *Node) Procedure(key registry.ProcedureKey) (registry.ProcedureInfo, bool) {
	p, ok := n.table.Find(key)
	if !ok {
		return registry.ProcedureInfo{}, false
	}
	info := n.describe(p)
	return info, len(info.Callees) > 0
}

// Declared reports whether a WampProcedure or WampService declares the procedure.
func (n *Node) Declared(key registry.ProcedureKey) bool { return n.table.Declaration(key) != nil }

// ProcedureCount returns the number of procedures that have callees.
func (n *Node) ProcedureCount() int64 { return n.table.ProcedureCount.Load() }

// ListChanges returns the number of changes of callee lists since this replica started.
func (n *Node) ListChanges() int64 { return n.table.ListChanges.Load() }

// Procedures yields all procedures that have callees, in no order.
func (n *Node) Procedures(yield func(registry.ProcedureInfo) bool) {
	more := true
	n.table.Procedures.Each(func(_ wamp.ID, p *registry.Procedure) {
		info := n.describe(p)
		if more && len(info.Callees) > 0 && !p.Key.IsService() {
			more = yield(info)
		}
	})
}

// CalleeCounts yields the realm and the number of callees of each registered procedure. It does not lock the cluster's state
// machine.
func (n *Node) CalleeCounts(yield func(realm string, callees int) bool) {
	more := true
	batch := make([]*registry.Procedure, 0, calleeCountBatchSize)
	n.table.Procedures.Each(func(_ wamp.ID, p *registry.Procedure) {
		batch = append(batch, p)
		if len(batch) == calleeCountBatchSize {
			more = more && yieldCalleeCounts(batch, yield)
			batch = batch[:0]
		}
	})
	if more {
		yieldCalleeCounts(batch, yield)
	}
}

// calleeCountBatchSize is the number of procedures that yieldCalleeCounts reads together.
const calleeCountBatchSize = 256

// yieldCalleeCounts implements CalleeCounts for one batch of procedures. It returns false if yield has ended the iteration.
//
// In a large table, nearly every pointer leads to a cache miss. Each loop follows one pointer of all procedures, so that
// the processor waits for many misses at once. A single loop takes twice the time.
func yieldCalleeCounts(batch []*registry.Procedure, yield func(realm string, callees int) bool) bool {
	var lists [calleeCountBatchSize]*registry.CalleeList
	for i, p := range batch {
		lists[i] = p.Callees()
	}
	for i, p := range batch {
		if p.Key.IsService() {
			lists[i] = registry.NoCallees
		}
	}
	var counts [calleeCountBatchSize]int
	for i := range batch {
		counts[i] = lists[i].CalleeCount()
	}
	for i, p := range batch {
		if counts[i] > 0 && !yield(p.Key.Realm, counts[i]) {
			return false
		}
	}
	return true
}

// Links describes the links to all other replicas that are linked or that gossip reports as alive, sorted by member name.
func (n *Node) Links() []v1alpha1.RouterLinkState {
	n.core.Lock()
	defer n.core.Unlock()
	var links []v1alpha1.RouterLinkState
	for _, p := range n.m.Peers {
		if p.Gone || !p.Alive && !p.Live() {
			continue
		}
		info := v1alpha1.RouterLinkState{Replica: p.Replica, Member: string(p.ID), Address: n.links.Address(p.ID)}
		since := p.DownSince
		l, ok := n.core.LinkTo(p.ID).(*nodeLink)
		if ok {
			info.Up = p.Up.Load()
			since = l.UpSince
			if !l.Direct() {
				info.Via = l.RelayedBy
			}
		}
		info.Since = metav1.NewTime(since)
		info.SinceAgo = time.Since(since).Microseconds()
		links = append(links, info)
	}
	return links
}

// LastTurn identifies the callee that got a procedure's last round-robin call, by the sequence number of its registration
// (stamp). That is 0 if there was no call yet. The bool is false if this router does not choose the procedure's callees, or
// the procedure has no cluster-wide rotation.
func (n *Node) LastTurn(key registry.ProcedureKey) (stamp uint64, deals bool) {
	p, found := n.table.Find(key)
	if !found {
		return 0, false
	}
	turn, deals := n.rotationPosition(p)
	return turn.Stamp, deals
}

// Turn returns the round-robin position of the procedure with the registration ID that clients see. The bool is false if
// this router does not choose the procedure's callees, or the procedure has no cluster-wide rotation.
func (n *Node) Turn(registration wamp.ID) (turn registry.Turn, deals bool) {
	p, found := n.table.FindPublic(registration)
	if !found {
		return registry.Turn{}, false
	}
	return n.rotationPosition(p)
}

func (n *Node) rotationPosition(p *registry.Procedure) (turn registry.Turn, deals bool) {
	if n.calls.OwnedEpoch(p.Slot) == 0 || p.Callees().Chooser != registry.Owner {
		return registry.Turn{}, false
	}
	p.RotationMu.Lock()
	defer p.RotationMu.Unlock()
	if p.Rotation == nil {
		return registry.Turn{}, true
	}
	return p.Rotation.Dealt, true
}

// Procedure describes the procedure that was registered with exactly this URI and match.
func (r *Realm) Procedure(match wamp.Match, uri string) (registry.ProcedureInfo, bool) {
	info, _ := r.node.Procedure(registry.ProcedureKey{Realm: r.name, Match: match, URI: uri})
	return withoutDepartedCallees(info)
}

// withoutDepartedCallees returns info without the callees that have left. The bool is true if callees remain, and info describes a real
// procedure instead of the registry's internal entry for a service.
func withoutDepartedCallees(info registry.ProcedureInfo) (registry.ProcedureInfo, bool) {
	info.Callees = slices.DeleteFunc(info.Callees, func(c registry.CalleeInfo) bool { return c.Left })
	return info, len(info.Callees) > 0 && !info.IsService()
}

// Declared returns the invocation policy that a WampProcedure or WampService sets for this URI and match, and reports
// whether there is one.
func (r *Realm) Declared(match wamp.Match, uri string) (registry.Policy, bool) {
	d := r.node.table.Declaration(registry.ProcedureKey{Realm: r.name, Match: match, URI: uri})
	if d == nil {
		return 0, false
	}
	return d.Invoke, true
}

// Registration describes the procedure with this registration id.
func (r *Realm) Registration(id wamp.ID) (registry.ProcedureInfo, bool) {
	p, ok := r.node.table.Procedures.Get(id)
	if ok && p.Key.Realm == r.name {
		return withoutDepartedCallees(p.Info())
	}
	return registry.ProcedureInfo{}, false
}

// BestMatch describes the procedure that gets a call of the URI.
func (r *Realm) BestMatch(uri string) (registry.ProcedureInfo, bool) {
	info, ok := r.Procedure(wamp.Exact, uri)
	if ok {
		return info, true
	}
	p := r.node.table.MatchPattern(r.name, uri)
	if p != nil {
		return withoutDepartedCallees(p.Info())
	}
	return registry.ProcedureInfo{}, false
}

// Procedures yields all procedures of the realm that have callees, in no order.
func (r *Realm) Procedures(yield func(registry.ProcedureInfo) bool) {
	for info := range r.node.Procedures {
		info, ok := withoutDepartedCallees(info)
		if ok && info.Realm == r.name && !yield(info) {
			return
		}
	}
}

// SubscriptionOf describes the subscribers of exactly this topic or pattern.
func (r *Realm) SubscriptionOf(match wamp.Match, topic string) (registry.SubscriptionInfo, bool) {
	t, ok := r.node.table.Topics.Find(r.key(match, topic))
	if ok {
		info := t.Info()
		return info, len(info.Sessions) > 0
	}
	return registry.SubscriptionInfo{}, false
}

// Subscription describes the topic or pattern with this subscription id.
func (r *Realm) Subscription(id wamp.ID) (registry.SubscriptionInfo, bool) {
	t, ok := r.node.table.Topics.ByID.Get(id)
	if ok && t.Realm == r.name {
		info := t.Info()
		return info, len(info.Sessions) > 0
	}
	return registry.SubscriptionInfo{}, false
}

// MatchSubscriptions returns the sorted ids of all topics and patterns with subscribers that match
// a topic.
func (r *Realm) MatchSubscriptions(topicURI string) []wamp.ID {
	var ids []wamp.ID
	exact, ok := r.SubscriptionOf(wamp.Exact, topicURI)
	if ok {
		ids = append(ids, exact.ID)
	}
	r.node.table.Topics.EachPattern(r.name, topicURI, func(t *registry.Topic) { ids = append(ids, t.ID) })
	slices.Sort(ids)
	return ids
}

// Subscriptions yields all topics and patterns of the realm that have subscribers, in no order.
func (r *Realm) Subscriptions(yield func(registry.SubscriptionInfo) bool) {
	more := true
	r.node.table.Topics.Each(func(t *registry.Topic) {
		if !more || t.Realm != r.name {
			return
		}
		info := t.Info()
		if len(info.Sessions) > 0 {
			more = yield(info)
		}
	})
}

// Members returns this router's member ID, and a map from the member ID of each other live router to its replica name.
func (r *Realm) Members() (self string, others map[string]string) {
	n := r.node
	n.core.Lock()
	defer n.core.Unlock()
	others = make(map[string]string, len(n.m.Peers))
	for _, p := range n.m.Peers {
		if p.Live() {
			others[string(p.ID)] = p.Replica
		}
	}
	return n.Member(), others
}

func (n *Node) livePeers() []*registry.Member {
	n.core.Lock()
	defer n.core.Unlock()
	var live []*registry.Member
	for _, p := range n.m.Peers {
		if p.Live() {
			live = append(live, p.Member)
		}
	}
	return live
}
