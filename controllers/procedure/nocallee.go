package procedure

import (
	"cmp"
	"fmt"
	"strings"
	"time"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/controllers/routerstate"
	"github.com/wamp-operator/wamp-operator/internal/view"
)

// latestRefusal returns the most recent registration for the observed procedure or service that any router has refused, or
// nil.
func latestRefusal(routers routerstate.View, o *observation) (latest *v1alpha1.RouterRefusedRegistration) {
	key := view.ProcedureKeyOf(o.procedure)
	concerns := func(r *v1alpha1.RouterRefusedRegistration) bool {
		if o.service != nil {
			return r.Service == o.serviceID
		}
		return key == view.ProcedureKey{Realm: r.Realm, URI: r.URI, Match: r.Match}
	}
	for _, router := range routers.Replicas {
		if !router.Believed || router.State == nil {
			continue
		}
		for i := range router.State.RefusedRegistrations {
			r := &router.State.RefusedRegistrations[i]
			if concerns(r) && (latest == nil || cmp.Or(cmp.Compare(r.At, latest.At), cmp.Compare(r.Reason, latest.Reason), cmp.Compare(r.URI, latest.URI)) > 0) {
				latest = r
			}
		}
	}
	return latest
}

// noCalleeHints returns sentences for the status with the likely reasons why no callee is registered. Each starts with a
// space.
func noCalleeHints(o observation) (hints string) {
	if r := o.refusal; r != nil {
		hints += fmt.Sprintf(" A registration of %s was refused at %s: %s.", r.URI, time.Unix(r.At, 0).UTC().Format(time.RFC3339), strings.TrimRight(r.Reason, "."))
	}
	for _, uri := range append([]string{o.procedure.Spec.URI}, o.entryURIs...) {
		head, endsInStar := strings.CutSuffix(uri, "*")
		switch {
		case endsInStar && !strings.Contains(head, "*"):
			return hints + fmt.Sprintf(" '*' in a URI matches only itself: for a pattern, write uri: %q with match: prefix.", head)
		case strings.Contains(uri, "*"):
			return hints + fmt.Sprintf(" '*' in a URI matches only itself: for a pattern, write uri: %q with match: wildcard.", strings.ReplaceAll(uri, "*", ""))
		}
	}
	return hints
}
