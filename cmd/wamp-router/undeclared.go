package main

import (
	"fmt"
	"slices"
	"strings"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/router/config"
)

// undeclaredNames returns a note for each undeclared realm in realmLimits, and for each undeclared authid in failover.prefer
// or traffic. These are not warnings: the name may be declared in other files, or come from a token or an authenticator.
func undeclaredNames(docs *config.Documents) (notes []string) {
	realms := map[string]*v1alpha1.WampRealm{}
	for _, realm := range docs.Realms {
		realms[realm.Spec.Realm] = realm
	}
	if docs.Cluster != nil {
		for i, limit := range docs.Cluster.Spec.RealmLimits {
			if limit.Realm != v1alpha1.AnyRealm && realms[limit.Realm] == nil {
				notes = append(notes, fmt.Sprintf("WampCluster %s: spec.realmLimits[%d]: no WampRealm among the documents has the realm %q",
					docs.Cluster.Name, i, limit.Realm))
			}
		}
	}
	for _, p := range docs.Procedures {
		var prefer []string
		if p.Spec.Failover != nil {
			prefer = p.Spec.Failover.Prefer
		}
		notes = append(notes, undeclaredPrincipals("WampProcedure "+p.Name, realms[p.Spec.Realm], prefer, p.Spec.Traffic)...)
	}
	for _, s := range docs.Services {
		var prefer []string
		if s.Spec.Failover != nil {
			prefer = s.Spec.Failover.Prefer
		}
		notes = append(notes, undeclaredPrincipals("WampService "+s.Name, realms[s.Spec.Realm], prefer, &s.Spec.Traffic)...)
	}
	return notes
}

// undeclaredPrincipals returns a note for each instance@authid pattern whose authid is not a principal of the realm. It
// returns nothing if realm is nil, because an undeclared realm already causes a warning.
func undeclaredPrincipals(object string, realm *v1alpha1.WampRealm, prefer []string, traffic *v1alpha1.Traffic) (notes []string) {
	if realm == nil {
		return nil
	}
	check := func(field, pattern string) {
		_, authID, qualified := strings.Cut(pattern, "@")
		if qualified && !slices.ContainsFunc(realm.Spec.Principals, func(p v1alpha1.Principal) bool { return p.AuthID == authID }) {
			notes = append(notes, fmt.Sprintf("%s: %s: the realm %s has no principal %q", object, field, realm.Spec.Realm, authID))
		}
	}
	for i, pattern := range prefer {
		check(fmt.Sprintf("spec.failover.prefer[%d]", i), pattern)
	}
	for i, share := range traffic.Shares() {
		check(fmt.Sprintf("spec.traffic[%d].instances", i), share.Instances)
	}
	return notes
}
