package auth

import "slices"

// WithoutRealm returns the rules for clients that name no realm: an authenticator selects it. For
// each method that is the authenticator which all realms with one have in common. The method is not
// available when they differ. It returns nil when there is none. The order of realms must be the
// same on every replica.
//
// Without any authenticator for cryptosign, a static key can select a realm with the dialect Crossbar.
//
// Realms outside the namespace of the WampCluster count only for a client that offers nothing which a realm in
// that namespace can check. Otherwise any tenant could lock it out, or get its ticket.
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
	if len(lobby.keyRealms) > 0 { // public keys are no secret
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

// newLobby returns the rules for clients that leave the choice among some realms to the router. A method on
// which these disagree has a nil authenticator.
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
	lobby.crossbar = lobby.crossbar || len(lobby.authenticators) == 0 // only keys are left, which need the dialect
	return lobby
}

// leavesToTenants reports whether a client without a realm has a method for the realms of tenants, and none for
// those in the namespace of the WampCluster.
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
