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
		if r.ofTenant {
			others = append(others, r)
		} else {
			own = append(own, r)
		}
	}
	lobby, tenants := newLobby(own), newLobby(others)
	if len(lobby.keyRealms) > 0 { // public keys are not secret, so a tenant could declare another realm's key
		tenants.keyRealms = nil
	}
	for method := range lobby.authenticators {
		delete(tenants.offered, method)
	}
	if len(lobby.offered)+len(lobby.keyRealms)+len(tenants.offered)+len(tenants.keyRealms) == 0 {
		return nil
	}
	lobby.tenants = tenants
	if len(lobby.authenticators) == 0 { // the dialect also selects the details that authenticators get
		lobby.crossbar = tenants.crossbar
	}
	return lobby
}

// mergeRealms returns the rules for clients that name no realm and may join any of realms. A method for which the realms
// declare different authenticators maps to a nil authenticator.
func newLobby(realms []*Realm) *Realm {
	lobby := &Realm{authenticators: map[string]*authenticator{}, offered: map[string]bool{}}
	for _, r := range realms {
		for method, by := range r.authenticators {
			if known, seen := lobby.authenticators[method]; !seen {
				lobby.authenticators[method], lobby.offered[method] = by, true
				lobby.crossbar = lobby.crossbar || r.crossbar
			} else if !by.same(known) {
				lobby.authenticators[method] = nil
				delete(lobby.offered, method)
			}
			if lobby.key == nil {
				lobby.key = mac(r.key, "no realm")
			}
		}
	}
	if _, dynamic := lobby.authenticators[Cryptosign]; !dynamic {
		lobby.keyRealms = slices.DeleteFunc(slices.Clone(realms), func(r *Realm) bool { return !r.crossbar || len(r.byKey) == 0 })
	}
	// Without authenticators only public keys can select a realm, which requires the Crossbar dialect.
	lobby.crossbar = lobby.crossbar || len(lobby.authenticators) == 0
	return lobby
}

// leavesToTenants reports whether a client that names no realm is to be checked by r.tenants, the realms outside the
// WampCluster's namespace. That is the case if only those realms support any of its methods.
func (r *Realm) leavesToTenants(methods []string, a *Attempt) bool {
	if r.tenants == nil {
		return false
	}
	own := func(method string) bool {
		_, declared := r.authenticators[method]
		return declared || method == Cryptosign && len(r.keyOwners(a)) > 0
	}
	return !slices.ContainsFunc(methods, own) && slices.ContainsFunc(methods, func(method string) bool {
		return r.tenants.offered[method] || method == Cryptosign && len(r.tenants.keyRealms) > 0
	})
}
