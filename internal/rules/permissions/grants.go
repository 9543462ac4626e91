package permissions

import (
	"maps"
	"slices"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
)

// This file enforces a WampRealm's spec.authGrants, which allows other realms to use its procedures as authenticators
// or authorizers. Both the operator and routers that read files use it.

// AttributesAnnotation lists the names of all client attributes that a realm declares, separated by spaces. ApplyGrants sets it
// when it removes the only authenticator that declares one of them. Without it, the publish option eligible_NAME would trust
// the value that a client claims in HELLO.
const AttributesAnnotation = "wamp-operator.io/attributes"

// RemovedAuthorizersAnnotation lists the roles whose authorizer ApplyGrants has removed, separated by spaces. Without it, the
// custom options that their clients mean for the authorizer, such as credentials, would reach callees and subscribers.
const RemovedAuthorizersAnnotation = "wamp-operator.io/removed-authorizers"

// GrantedAttributes returns the names of a realm's client attributes, including those of authenticators that ApplyGrants has
// removed.
func GrantedAttributes(served *v1alpha1.WampRealm) map[string]bool {
	names := DeclaredAttributes(&served.Spec)
	for name := range strings.FieldsSeq(served.Annotations[AttributesAnnotation]) {
		names[name] = true
	}
	return names
}

// ApplyGrants returns realm without the authenticators and authorizers that WampRealm.CheckAuthGrants refuses, and an error
// for each. Removing them can only reduce access, so the result is safe to serve. realms maps each spec.realm to its WampRealm.
func ApplyGrants(realm *v1alpha1.WampRealm, realms map[string]*v1alpha1.WampRealm) (served *v1alpha1.WampRealm, missing []error) {
	if realm.CheckAuthGrants(realms) == nil {
		return realm, nil
	}
	lacksGrant := func(part v1alpha1.WampRealmSpec) bool {
		part.ClusterRef = realm.Spec.ClusterRef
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
	var roles []string
	for i := range spec.Roles {
		if lacksGrant(v1alpha1.WampRealmSpec{Roles: spec.Roles[i : i+1]}) {
			spec.Roles[i].Authorizer = nil
			roles = append(roles, spec.Roles[i].Name)
		}
	}
	if len(roles) > 0 {
		metav1.SetMetaDataAnnotation(&served.ObjectMeta, RemovedAuthorizersAnnotation, strings.Join(roles, " "))
	}
	if names := GrantedAttributes(realm); len(names) > len(GrantedAttributes(served)) {
		metav1.SetMetaDataAnnotation(&served.ObjectMeta, AttributesAnnotation, strings.Join(slices.Sorted(maps.Keys(names)), " "))
	}
	return served, missing
}
