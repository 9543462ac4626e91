// Package grants applies spec.authGrants, for the operator and for routers that read files.
package grants

import (
	"maps"
	"slices"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/internal/ownuris"
)

// AttributesAnnotation has the names of all attributes that a realm declares, separated by spaces, if Apply has left out
// the only log-in with one of them. Otherwise eligible_NAME would believe HELLO while a grant is missing.
const AttributesAnnotation = "wamp-operator.io/attributes"

// DeclaredAttributes returns the names of the attributes that a realm had before Apply.
func DeclaredAttributes(served *v1alpha1.WampRealm) map[string]bool {
	names := ownuris.DeclaredAttributes(&served.Spec)
	for name := range strings.FieldsSeq(served.Annotations[AttributesAnnotation]) {
		names[name] = true
	}
	return names
}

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
	if names := DeclaredAttributes(realm); len(names) > len(DeclaredAttributes(served)) {
		metav1.SetMetaDataAnnotation(&served.ObjectMeta, AttributesAnnotation, strings.Join(slices.Sorted(maps.Keys(names)), " "))
	}
	return served, missing
}
