package cluster

import (
	"time"

	"github.com/wamp-operator/wamp-operator/internal/pattern"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/calls"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/waiting"
	"github.com/wamp-operator/wamp-operator/router/internal/registry"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// Called is a URI that was called in a realm.
type Called struct{ Realm, URI string }

// ProcedureLoad is the load of a declared procedure on this replica.
type ProcedureLoad struct {
	registry.ProcedureKey
	ID wamp.ID
	// Callees are the callees that are connected here.
	Callees []calls.Callee
	// Waiting is the number of local callers' calls that wait because there is no callee, or the callees are busy.
	Waiting int
}

// Load returns the load of each declared procedure. blocked counts further waiting calls by URI: those of local callers
// whose connections are not being read because of backpressure.
func (n *Node) Load(blocked map[Called]int) map[registry.ProcedureKey]*ProcedureLoad {
	declared := n.table.Declarations()
	all := make(map[registry.ProcedureKey]*ProcedureLoad, len(declared))
	for key := range n.declaredProcedures(declared) {
		load := &ProcedureLoad{ProcedureKey: key, ID: n.table.IDOf(key)}
		p, ok := n.table.Find(key)
		if ok {
			for _, e := range p.Callees().Entries {
				if e.Handle != nil {
					load.Callees = append(load.Callees, calls.CalleeOf(&e))
				}
			}
		}
		all[key] = load
	}
	patterns := map[string]*pattern.Index[registry.ProcedureKey]{}
	n.calls.EachQueue(func(q *waiting.Queue) {
		key := q.Key
		if q.Procedure() == nil && key.Match == wamp.Exact {
			key = n.declarationFor(Called{key.Realm, key.URI}, declared, patterns)
		}
		load := all[key]
		if load != nil {
			load.Waiting += q.Len(waiting.ForCallee) + q.Len(waiting.ForCapacity) + q.Len(waiting.ForEarlierCall)
		}
	})
	for called, count := range blocked {
		load := all[n.declarationFor(called, declared, patterns)]
		if load != nil {
			load.Waiting += count
		}
	}
	return all
}

// EachBacklog calls f for each procedure with calls that wait at this router because the callees are at their concurrency
// limit. since is when the oldest call began to wait. f must not block, because it delays those calls.
func (n *Node) EachBacklog(f func(key registry.ProcedureKey, calls int, since time.Time)) {
	n.calls.EachQueue(func(q *waiting.Queue) {
		calls, since := q.CallsWaitingAtLimit()
		if calls > 0 {
			f(q.Key, calls, since)
		}
	})
}

// HeldCalls returns the number of calls of the realm that wait here for a callee.
func (r *Realm) HeldCalls() (n int) {
	r.node.calls.EachQueueOf(r.name, func(q *waiting.Queue) { n += q.Len(waiting.ForCallee) })
	return n
}

// QueuedCalls returns the number of the realm's calls that are queued at this router because their callees are busy, or
// behind earlier calls.
func (r *Realm) QueuedCalls() (n int) {
	r.node.calls.EachQueueOf(r.name, func(q *waiting.Queue) { n += q.Len(waiting.ForCapacity) + q.Len(waiting.ForEarlierCall) })
	return n
}

// declarationFor returns the key of the registered procedure that matches the called URI, or else of the best matching
// WampProcedure or WampService entry. patterns caches an index of each realm's declared URI patterns, and is filled on
// demand.
func (n *Node) declarationFor(called Called, declared map[registry.ProcedureKey]*registry.Declaration, patterns map[string]*pattern.Index[registry.ProcedureKey]) registry.ProcedureKey {
	exact := registry.ProcedureKey{Realm: called.Realm, Match: wamp.Exact, URI: called.URI}
	_, ok := n.table.Find(exact)
	if ok {
		return exact
	}
	p := n.table.MatchPattern(called.Realm, called.URI)
	if p != nil {
		return p.Key
	}
	if declared[exact] != nil {
		return exact
	}
	index := patterns[called.Realm]
	if index == nil {
		index = &pattern.Index[registry.ProcedureKey]{}
		for key := range declared {
			if key.Realm == called.Realm && key.Match != wamp.Exact {
				index.Add(key.Match, key.URI, key)
			}
		}
		patterns[called.Realm] = index
	}
	best, _ := index.Best(called.URI)
	return best
}
