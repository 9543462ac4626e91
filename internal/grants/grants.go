// Package grants applies spec.authGrants, for the operator and for routers that read files.
package grants

import (
	"slices"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
)

// Apply returns a realm without the authenticators and authorizers that lack a grant, and an error for each. Both
// only add to what the realm allows, so the rest is safe to serve. realms has all realms by spec.realm.
func Apply(realm *v1alpha1.WampRealm, realms map[string]*v1alpha1.WampRealm) (served *v1alpha1.WampRealm, missing []error) {
	if realm.CheckAuthGrants(realms) == nil {
		return realm, nil
	}
	lacksGrant := func(part v1alpha1.WampRealmSpec) bool {
		err := (&v1alpha1.WampRealm{ObjectMeta: realm.ObjectMeta, Spec: part}).CheckAuthGrants(realms)
		if err != nil {
			missing = append(missing, err)
		}
		return err != nil
	}
	served = realm.DeepCopy()
	spec := &served.Spec
	spec.Authenticators = slices.DeleteFunc(spec.Authenticators, func(a v1alpha1.Authenticator) bool {
		return lacksGrant(v1alpha1.WampRealmSpec{Authenticators: []v1alpha1.Authenticator{a}})
	})
	for i := range spec.Roles {
		if lacksGrant(v1alpha1.WampRealmSpec{Roles: spec.Roles[i : i+1]}) {
			spec.Roles[i].Authorizer = nil
		}
	}
	return served, missing
}
