package routerstate

import (
	"cmp"
	"math"
	"slices"
	"strings"

	"github.com/wamp-operator/wamp-operator/controllers/snapshot"
)

// mergeActive copies the active callee and its history from the most reliable report: not that of a
// minority, then that of the largest side of a split, then the one that goes back furthest.
func (p *Procedure) mergeActive(key snapshot.ProcedureKey, reports map[string]*report) {
	var best *report
	side := func(r *report) int {
		if r.replica.Minority {
			return -1
		}
		return len(r.replica.Members)
	}
	since := func(r *report) int64 {
		if changes := r.procedures[key].ActiveChanges; len(changes) > 0 {
			return changes[0].At
		}
		return math.MaxInt64
	}
	for _, name := range sortedNames(reports) {
		r := reports[name]
		if r.procedures[key].Active != 0 && (best == nil || cmp.Or(cmp.Compare(side(r), side(best)), cmp.Compare(since(best), since(r))) > 0) {
			best = r
		}
	}
	if best != nil {
		from := best.procedures[key]
		p.ActiveStamp, p.Term, p.ActiveChanges = from.Active, from.Term, slices.Clone(from.ActiveChanges)
	}
}

// Unreachable returns how many callees are unreachable.
func (p Procedure) Unreachable() (n int) {
	for i := range p.Callees {
		if p.Callees[i].Unreachable {
			n++
		}
	}
	return n
}

// IgnoresFailover reports whether a router that serves has warned that it does not know spec.failover.
func (v View) IgnoresFailover() bool {
	for _, r := range v.Replicas {
		if r.Serving() && strings.Contains("\n"+r.State.Documents.Warnings, "\nspec.failover of procedure ") {
			return true
		}
	}
	return false
}
