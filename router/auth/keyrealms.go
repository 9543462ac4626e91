package auth

import (
	"slices"
)

// realmsByKey returns the realms that a static cryptosign key may select, as in Crossbar.io. Public keys are no
// secret, so tenants count only if the namespace of the WampCluster has no such realm.
func realmsByKey(realms []*Realm) []*Realm {
	realms = slices.DeleteFunc(slices.Clone(realms), func(r *Realm) bool { return !r.crossbar || len(r.byKey) == 0 })
	if slices.ContainsFunc(realms, func(r *Realm) bool { return !r.ofTenant }) {
		return slices.DeleteFunc(realms, func(r *Realm) bool { return r.ofTenant })
	}
	return realms
}

// admitByKey admits a client without a realm to the only one that has its key.
func (r *Realm) admitByKey(a *Attempt) (Identity, error) {
	owners := slices.DeleteFunc(slices.Clone(r.keyRealms), func(in *Realm) bool {
		p := in.find(Cryptosign, a)
		return p == nil || !p.keys[a.publicKey()]
	})
	if first := r.keyRealms[0]; len(owners) != 1 {
		return first.prove(Cryptosign, a, first.decoy(a.name(), Cryptosign))
	}
	id, err := owners[0].prove(Cryptosign, a, owners[0].find(Cryptosign, a))
	if err == nil {
		id.Realm = owners[0].name
	}
	return id, err
}
