package view

import (
	"cmp"
	"maps"
	"math"
	"slices"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
)

// Report is the state that one router has reported: its own, and that of the cluster's procedures and services.
type Report struct {
	// Name is the name of the router.
	Name   string
	Router *v1alpha1.RouterReplicaState
	// Procedures holds the procedures that have callees.
	Procedures map[ProcedureKey]v1alpha1.RouterProcedureState
	// Services holds the services that have instances, keyed by v1alpha1.WampService.ID.
	Services map[string]v1alpha1.RouterServiceState
}

// partitionSize returns the number of cluster members that the router sees, or -1 if it is in a minority.
func (r *Report) partitionSize() int {
	if r.Router.Minority {
		return -1
	}
	return len(r.Router.Members)
}

// MergeAllProcedures merges the routers' states into the procedures of the cluster. states maps each router's name to its full
// state.
func MergeAllProcedures(states map[string]*v1alpha1.RouterState) map[ProcedureKey]Procedure {
	var reports []Report
	keys := map[ProcedureKey]struct{}{}
	for _, name := range slices.Sorted(maps.Keys(states)) {
		state := states[name]
		if !state.Complete {
			continue
		}
		report := Report{
			Name:       name,
			Router:     cmp.Or(state.Router, &v1alpha1.RouterReplicaState{}),
			Procedures: make(map[ProcedureKey]v1alpha1.RouterProcedureState, len(state.Procedures)),
		}
		for _, p := range state.Procedures {
			if len(p.Callees) == 0 {
				continue
			}
			key := ProcedureKey{Realm: p.Realm, URI: p.URI, Match: p.Match}
			report.Procedures[key] = p
			keys[key] = struct{}{}
		}
		reports = append(reports, report)
	}
	out := make(map[ProcedureKey]Procedure, len(keys))
	for key := range keys {
		p, found := MergeProcedure(key, reports)
		if found {
			out[key] = p
		}
	}
	return out
}

// MergeProcedure merges the routers' reports of one procedure, and reports whether it has callees. reports must be sorted by
// name. Each router is the authority on its own callees; other reports are used only for routers without a report.
func MergeProcedure(key ProcedureKey, reports []Report) (Procedure, bool) {
	var out Procedure
	type id struct {
		replica string
		session uint64
	}
	seen := map[id]bool{}
	for _, report := range reports {
		p, known := report.Procedures[key]
		if !known {
			continue
		}
		if out.Registration == 0 {
			out.Registration = p.Registration
			out.Invoke = p.Invoke
		}
		for _, callee := range p.Callees {
			if callee.Replica != report.Name && hasReport(reports, callee.Replica) {
				continue
			}
			if k := (id{callee.Replica, callee.Session}); !seen[k] {
				seen[k] = true
				out.Callees = append(out.Callees, callee)
			}
		}
	}
	slices.SortFunc(out.Callees, func(a, b v1alpha1.RouterCalleeState) int {
		return cmp.Or(cmp.Compare(a.Stamp, b.Stamp), cmp.Compare(a.Replica, b.Replica), cmp.Compare(a.Session, b.Session))
	})
	out.mergeActive(key, reports)
	return out, len(out.Callees) > 0
}

func hasReport(reports []Report, router string) bool {
	_, found := slices.BinarySearchFunc(reports, router, func(r Report, name string) int { return cmp.Compare(r.Name, name) })
	return found
}

// mergeActive copies the active callee and its history from the most reliable report. It prefers a router that is not in a
// minority, then the router that sees the most members, then the history that reaches back furthest.
func (p *Procedure) mergeActive(key ProcedureKey, reports []Report) {
	since := func(r *Report) int64 {
		if changes := r.Procedures[key].ActiveChanges; len(changes) > 0 {
			return changes[0].At
		}
		return math.MaxInt64
	}
	var best *Report
	for i := range reports {
		r := &reports[i]
		if r.Procedures[key].Active == 0 {
			continue
		}
		if best == nil || cmp.Or(cmp.Compare(r.partitionSize(), best.partitionSize()), cmp.Compare(since(best), since(r))) > 0 {
			best = r
		}
	}
	if best == nil {
		return
	}
	from := best.Procedures[key]
	p.ActiveStamp = from.Active
	p.Term = from.Term
	p.Lease = from.Lease
	p.ActiveChanges = slices.Clone(from.ActiveChanges)
}
