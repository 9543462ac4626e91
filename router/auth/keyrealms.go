package auth

import (
	"slices"
)

// keyOwners returns the realms that the static cryptosign key of a client may select, as in Crossbar.io.
func (r *Realm) keyOwners(a *Attempt) []*Realm {
	return slices.DeleteFunc(slices.Clone(r.keyRealms), func(in *Realm) bool {
		p := in.find(Cryptosign, a)
		return p == nil || !p.keys[a.publicKey()]
	})
}

// admitByKey admits a client without a realm to the only one that has its key.
func (r *Realm) admitByKey(a *Attempt) (Identity, error) {
	owners := r.keyOwners(a)
	if first := r.keyRealms[0]; len(owners) != 1 {
		return first.prove(Cryptosign, a, first.decoy(a.name(), Cryptosign))
	}
	id, err := owners[0].prove(Cryptosign, a, owners[0].find(Cryptosign, a))
	if err == nil {
		id.Realm = owners[0].name
	}
	return id, err
}
