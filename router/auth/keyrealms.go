package auth

import (
	"slices"
)

// realmsWithKey returns the realms that declare the client's cryptosign public key, among the candidates in r.keyRealms. As
// in Crossbar.io, the key selects the realm of a client that names none.
func (r *Realm) realmsWithKey(a *Attempt) []*Realm {
	return slices.DeleteFunc(slices.Clone(r.keyRealms), func(in *Realm) bool {
		p := in.find(Cryptosign, a)
		return p == nil || !p.keys[a.publicKey()]
	})
}

// admitByKey admits a client that names no realm to the realm that declares its public key. It refuses the client unless
// exactly one realm declares the key.
func (r *Realm) admitByKey(a *Attempt) (Identity, error) {
	owners := r.realmsWithKey(a)
	if first := r.keyRealms[0]; len(owners) != 1 {
		return first.challengePrincipal(Cryptosign, a, first.decoy(a.name(), Cryptosign))
	}
	id, err := owners[0].challengePrincipal(Cryptosign, a, owners[0].find(Cryptosign, a))
	if err == nil {
		id.Realm = owners[0].name
	}
	return id, err
}
