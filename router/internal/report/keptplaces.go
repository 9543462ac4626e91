package report

import (
	"github.com/wamp-operator/wamp-operator/internal/view"
	"github.com/wamp-operator/wamp-operator/router/internal/registry"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// abandonedCallCounts returns the procedures with the most calls that have ended for their callers, but still count against the
// concurrency limit of a callee at this router.
func (r *Reporter) abandonedCallCounts() []view.AbandonedCalls {
	var parts []view.AbandonedCalls
	for realm := range r.realms.All {
		parts = append(parts, realm.Dealer.KeptPlaces()...)
	}
	all := view.MergeAbandonedCalls(parts)
	for i := range all {
		kept := &all[i]
		match, _ := wamp.ParseMatch(string(kept.Match)) // cannot fail: the value comes from the dealer
		if d := r.realms.Node.Declaration(registry.ProcedureKey{Realm: kept.Realm, Match: match, URI: kept.URI}); d != nil {
			kept.Service = d.Service
		}
	}
	return all
}
