package report

import (
	"github.com/wamp-operator/wamp-operator/internal/view"
	"github.com/wamp-operator/wamp-operator/router/cluster"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// keptPlaces returns the procedures with the most calls that have ended for their callers, but still count against the
// concurrency limit of a callee at this router.
func (r *Reporter) keptPlaces() []view.KeptPlaces {
	var parts []view.KeptPlaces
	for realm := range r.realms.All {
		parts = append(parts, realm.Dealer.KeptPlaces()...)
	}
	all := view.MergeKeptPlaces(parts)
	for i := range all {
		kept := &all[i]
		match, _ := wamp.ParseMatch(string(kept.Match)) // cannot fail: the value comes from the dealer
		if d := r.realms.Node.Declaration(cluster.ProcedureKey{Realm: kept.Realm, Match: match, URI: kept.URI}); d != nil {
			kept.Service = d.Service
		}
	}
	return all
}
