package report

import (
	"github.com/wamp-operator/wamp-operator/internal/view"
	"github.com/wamp-operator/wamp-operator/router/cluster"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// keptPlaces returns the procedures whose callees here have the most unanswered calls that have ended.
func (r *Reporter) keptPlaces() []view.KeptPlaces {
	var parts []view.KeptPlaces
	for realm := range r.realms.All {
		parts = append(parts, realm.Dealer.KeptPlaces()...)
	}
	all := view.MergeKeptPlaces(parts)
	for i := range all {
		kept := &all[i]
		match, _ := wamp.ParseMatch(string(kept.Match)) // the dealer has written it
		if d := r.realms.Node.Declaration(cluster.ProcedureKey{Realm: kept.Realm, Match: match, URI: kept.URI}); d != nil {
			kept.Service = d.Service
		}
	}
	return all
}
