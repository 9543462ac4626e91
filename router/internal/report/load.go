package report

import (
	"cmp"
	"maps"
	"slices"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster"
	"github.com/wamp-operator/wamp-operator/router/internal/dealer"
	"github.com/wamp-operator/wamp-operator/router/internal/registry"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// Load implements admin.Source. It reads only counters that routing maintains anyway, so it adds no work to calls.
func (r *Reporter) Load() v1alpha1.RouterLoad {
	blocked, finishing := map[cluster.Called]int{}, map[wamp.ID]int{}
	for found := range r.realms.All {
		maps.Copy(finishing, found.Dealer.Finishing())
		for uri, n := range found.Dealer.Blocked() {
			blocked[cluster.Called{Realm: found.Name, URI: uri}] = n
		}
	}
	out := v1alpha1.RouterLoad{Complete: true, Replica: r.realms.Replica}
	loads := map[registry.ProcedureKey]*v1alpha1.RouterProcedureLoad{}
	for key, p := range r.realms.Node.Load(blocked) {
		key = r.realms.Node.DeclaredAs(key) // a service's pattern gets the load of all procedures that match it
		load := loads[key]
		if load == nil {
			load = &v1alpha1.RouterProcedureLoad{Realm: key.Realm, URI: key.URI, Match: v1alpha1.MatchPolicy(key.Match.String())}
			loads[key] = load
		}
		if d := r.realms.Node.Declaration(key); d != nil {
			load.Service = d.Service
		}
		load.Callees = max(load.Callees, len(p.Callees))
		load.Waiting += p.Waiting
		load.Running += finishing[p.ID]
		for _, callee := range p.Callees {
			if callee, ok := callee.(*dealer.Client); ok {
				running, queued := callee.Calls(p.ID)
				load.Running += running
				load.Waiting += queued
			}
		}
	}
	for key, counts := range r.queueRefusals {
		if load := loads[key]; load != nil {
			load.Unmet = counts.Unmet
		}
	}
	r.addAnswered(loads)
	for _, load := range loads {
		out.Procedures = append(out.Procedures, *load)
	}
	slices.SortFunc(out.Procedures, func(a, b v1alpha1.RouterProcedureLoad) int {
		return cmp.Or(cmp.Compare(a.Realm, b.Realm), cmp.Compare(a.URI, b.URI), cmp.Compare(a.Match, b.Match))
	})
	return out
}

// addAnswered sets the total of answered calls in each load.
func (r *Reporter) addAnswered(loads map[registry.ProcedureKey]*v1alpha1.RouterProcedureLoad) {
	for realm := range r.realms.All {
		for figures := range realm.Dealer.Figures {
			if load := loads[registry.ProcedureKey{Realm: realm.Name, Match: figures.Match, URI: figures.URI}]; load != nil {
				ended, _ := figures.Ended()
				load.Answered = ended[dealer.OK] + ended[dealer.Failed]
			}
		}
	}
}
