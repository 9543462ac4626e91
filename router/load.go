package router

import (
	"cmp"
	"maps"
	"slices"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/router/cluster"
	"github.com/wamp-operator/wamp-operator/router/dealer"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// Load implements admin.Source. It reads what calls count anyway.
func (r *Router) Load() v1alpha1.RouterLoad {
	blocked, finishing := map[cluster.Called]int{}, map[wamp.ID]int{}
	for _, found := range r.realms.byName.Range {
		found := found.(*realm)
		maps.Copy(finishing, found.dealer.Finishing())
		for uri, n := range found.dealer.Blocked() {
			blocked[cluster.Called{Realm: found.name, URI: uri}] = n
		}
	}
	out := v1alpha1.RouterLoad{Complete: true, Replica: r.replica()}
	for key, p := range r.node.Load(blocked) {
		load := v1alpha1.RouterProcedureLoad{
			Realm: key.Realm, URI: key.URI, Match: v1alpha1.MatchPolicy(key.Match.String()), Callees: len(p.Callees), Waiting: p.Waiting,
			Running: finishing[p.ID],
		}
		for _, callee := range p.Callees {
			if callee, ok := callee.(*dealer.Client); ok {
				running, queued := callee.Calls(p.ID)
				load.Running += running
				load.Waiting += queued
			}
		}
		out.Procedures = append(out.Procedures, load)
	}
	slices.SortFunc(out.Procedures, func(a, b v1alpha1.RouterProcedureLoad) int {
		return cmp.Or(cmp.Compare(a.Realm, b.Realm), cmp.Compare(a.URI, b.URI), cmp.Compare(a.Match, b.Match))
	})
	return out
}
