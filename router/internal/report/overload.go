package report

import (
	"maps"
	"slices"
	"time"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/internal/view"
	"github.com/wamp-operator/wamp-operator/router/internal/dealer"
	"github.com/wamp-operator/wamp-operator/router/internal/registry"
)

// Overloads returns the declared procedures for which this router's callers wait for busy callees, or were recently refused
// by the queue. The result is sorted by subject.
func (f *ProblemFinder) Overloads() []view.Overload {
	return slices.SortedFunc(maps.Values(f.reporter.overloads()), func(a, b view.Overload) int { return orderSubjects(a.Subject, b.Subject) })
}

// overloads returns the declared procedures for which this router's callers wait for busy callees, or were recently refused
// by the queue.
func (r *Reporter) overloads() map[registry.ProcedureKey]view.Overload {
	node := r.realms.Node
	all := map[registry.ProcedureKey]view.Overload{}
	for key, counts := range r.queueRefusals {
		all[key] = view.Overload{RecentRefusals: counts.Recent}
	}
	node.EachBacklog(func(key registry.ProcedureKey, calls int, since time.Time) {
		key = node.DeclaredAs(key)
		overload := all[key]
		overload.Backlog += calls
		overload.BacklogMillis = max(overload.BacklogMillis, time.Since(since).Milliseconds())
		all[key] = overload
	})
	r.addAbandonedCalls(all)
	for key, overload := range all {
		d := node.Declaration(key)
		if d == nil {
			delete(all, key)
			continue
		}
		overload.Subject = view.Subject{Realm: key.Realm, Service: d.Service, URI: key.URI, Match: v1alpha1.MatchPolicy(key.Match.String())}
		overload.Remedy = view.CapacitySettings{
			Pool:                d.Invoke == registry.RoundRobin || d.Invoke == registry.Random,
			Concurrency:         d.Concurrency > 0,
			InstanceConcurrency: d.Pool.InstanceConcurrency > 0,
			Queue:               d.Pool.Queue != nil,
		}.Remedy()
		all[key] = overload
	}
	return all
}

// addAbandonedCalls sets, for each of the given overloaded procedures, the number of calls that their callers have recently
// given up on. It adds no entries, because canceled calls alone do not show that a procedure is overloaded.
func (r *Reporter) addAbandonedCalls(all map[registry.ProcedureKey]view.Overload) {
	if len(all) == 0 {
		return
	}
	for realm := range r.realms.All {
		for figures := range realm.Dealer.Figures {
			key := registry.ProcedureKey{Realm: realm.Name, Match: figures.Match, URI: figures.URI}
			overload, ok := all[key]
			if ok {
				overload.RecentlyGivenUp = figures.RecentlyGivenUp()
				all[key] = overload
			}
		}
	}
}

// queueRefusals yields the declared procedures whose queue has recently refused a call.
func (r *Reporter) queueRefusals(yield func(registry.ProcedureKey, dealer.SheddingCounts) bool) {
	for realm := range r.realms.All {
		for figures := range realm.Dealer.Figures {
			counts := figures.QueueRefusals()
			if counts.Recent > 0 && !yield(registry.ProcedureKey{Realm: realm.Name, Match: figures.Match, URI: figures.URI}, counts) {
				return
			}
		}
	}
}
