package auth

import "slices"

// WithoutRealm returns the rules for clients that name no realm, and whose realm an authenticator selects. A method is
// available only if all realms that have an authenticator for it declare the same procedure. WithoutRealm returns nil if no
// method is available. The order of realms must be the same on every replica.
//
// If no realm has an authenticator for cryptosign, a principal's public key can select a realm with the dialect Crossbar.
//
// Realms outside the WampCluster's namespace are considered only if no realm inside it can check any of the client's
// methods. Otherwise any tenant could lock the client out, or receive its ticket.
func WithoutRealm(realms []*Realm) *Realm {
	var own, others []*Realm
	for _, r := range realms {
		if r.inTenantNamespace {
			others = append(others, r)
		} else {
			own = append(own, r)
		}
	}
	merged, tenants := mergeRealms(own), mergeRealms(others)
	if len(merged.keyRealms) > 0 { // public keys are not secret, so a tenant could declare another realm's key
		tenants.keyRealms = nil
	}
	for method := range merged.authenticators {
		delete(tenants.usableMethods, method)
	}
	if len(merged.usableMethods)+len(merged.keyRealms)+len(tenants.usableMethods)+len(tenants.keyRealms) == 0 {
		return nil
	}
	merged.tenantRealms = tenants
	// Adopt the dialect of the realms in other namespaces only if the realms in the WampCluster's namespace have no
	// authenticators, because the dialect also selects the details that authenticators receive.
	if len(merged.authenticators) == 0 {
		merged.crossbar = tenants.crossbar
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

// fallsBackToTenantRealms reports whether a client that names no realm must be authenticated by the realms outside the
// WampCluster's namespace. That is the case if only those realms support any of its methods.
func (r *Realm) fallsBackToTenantRealms(methods []string, a *Attempt) bool {
	if r.tenantRealms == nil {
		return false
	}
	own := func(method string) bool {
		_, declared := r.authenticators[method]
		return declared || method == Cryptosign && len(r.realmsWithKey(a)) > 0
	}
	return !slices.ContainsFunc(methods, own) && slices.ContainsFunc(methods, func(method string) bool {
		return r.tenantRealms.usableMethods[method] || method == Cryptosign && len(r.tenantRealms.keyRealms) > 0
	})
}
