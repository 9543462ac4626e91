package auth

import "slices"

// WithoutRealm returns the rules for clients that name no realm, and whose realm an authenticator selects. A method is
// available only if all realms that have an authenticator for it declare the same procedure. WithoutRealm returns nil if no
// method is available. The order of realms must be the same on every replica.
//
// If no realm has an authenticator for cryptosign, a principal's public key can select a realm with the dialect Crossbar.
//
// Realms outside the WampCluster's namespace are left out, because any tenant could otherwise receive a client's ticket.
func WithoutRealm(realms []*Realm) *Realm {
	merged := mergeRealms(slices.DeleteFunc(slices.Clone(realms), func(r *Realm) bool { return r.inTenantNamespace }))
	if len(merged.usableMethods)+len(merged.keyRealms) == 0 {
		return nil
	}
	return merged
}

// mergeRealms returns the rules for clients that name no realm and may join any of realms. A method for which the realms
// declare different authenticators maps to a nil authenticator.
func mergeRealms(realms []*Realm) *Realm {
	merged := &Realm{authenticators: map[string]*authenticator{}, usableMethods: map[string]bool{}}
	for _, r := range realms {
		for method, by := range r.authenticators {
			if known, seen := merged.authenticators[method]; !seen {
				merged.authenticators[method], merged.usableMethods[method] = by, true
				merged.crossbar = merged.crossbar || r.crossbar
			} else if !by.same(known) {
				merged.authenticators[method] = nil
				delete(merged.usableMethods, method)
			}
			if merged.key == nil {
				merged.key = mac(r.key, "no realm")
			}
		}
	}
	if _, dynamic := merged.authenticators[Cryptosign]; !dynamic {
		merged.keyRealms = slices.DeleteFunc(slices.Clone(realms), func(r *Realm) bool { return !r.crossbar || len(r.byKey) == 0 })
	}
	// Without authenticators only public keys can select a realm, which requires the Crossbar dialect.
	merged.crossbar = merged.crossbar || len(merged.authenticators) == 0
	return merged
}
