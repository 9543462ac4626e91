package realms

import (
	"cmp"
	"slices"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/router/internal/registry"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// maxRefusedRegistrations is the most refused registrations that a router reports in its state.
const maxRefusedRegistrations = 50

// RefusedRegistrations returns the latest refused REGISTERs of the declared procedures of all realms, the newest first.
func (st *Set) RefusedRegistrations() (all []v1alpha1.RouterRefusedRegistration) {
	for realm := range st.All {
		all = append(all, realm.Dealer.RefusedRegistrations()...)
	}
	slices.SortStableFunc(all, func(a, b v1alpha1.RouterRefusedRegistration) int {
		return cmp.Or(cmp.Compare(b.At, a.At), cmp.Compare(a.Realm, b.Realm))
	})
	all = all[:min(len(all), maxRefusedRegistrations)]
	for i := range all {
		match, _ := wamp.ParseMatch(string(all[i].Match))
		declared := st.Node.Declaration(registry.ProcedureKey{Realm: all[i].Realm, Match: match, URI: all[i].URI})
		if declared != nil {
			all[i].Service = declared.Service
		}
	}
	return all
}
