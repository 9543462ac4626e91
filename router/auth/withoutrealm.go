package auth

// WithoutRealm returns the rules for clients that name no realm: an authenticator selects it. For
// each method that is the authenticator which all realms with one have in common. The method is not
// available when they differ. It returns nil when there is none. The order of realms must be the
// same on every replica.
//
// For a method that a realm in the namespace of the WampCluster has an authenticator for, realms of other
// namespaces do not count. Otherwise any tenant could turn it off.
//
// Without any authenticator for cryptosign, a static key can select a realm with the dialect Crossbar.
func WithoutRealm(realms []*Realm) *Realm {
	lobby := &Realm{authenticators: map[string]*authenticator{}, offered: map[string]bool{}}
	several, reserved := map[string]bool{}, map[string]bool{}
	for _, r := range realms {
		for method := range r.authenticators {
			reserved[method] = reserved[method] || !r.ofTenant
		}
	}
	for _, r := range realms {
		for method, by := range r.authenticators {
			switch known := lobby.authenticators[method]; {
			case r.ofTenant && reserved[method]:
				continue
			case known == nil:
				lobby.authenticators[method] = by
				lobby.crossbar = lobby.crossbar || r.crossbar
			case !known.same(by):
				several[method] = true
			}
			if lobby.key == nil {
				lobby.key = mac(r.key, "no realm")
			}
		}
	}
	for method := range lobby.authenticators {
		if several[method] {
			delete(lobby.authenticators, method)
			continue
		}
		lobby.offered[method] = true
	}
	if _, dynamic := reserved[Cryptosign]; !dynamic {
		lobby.keyRealms = realmsByKey(realms)
	}
	if len(lobby.authenticators) == 0 && len(lobby.keyRealms) == 0 {
		return nil
	}
	return lobby
}
