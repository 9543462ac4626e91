package auth

import (
	"crypto/ed25519"
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"encoding/hex"
	"fmt"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/router/transport"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

func TestKeySelectsTheRealm(t *testing.T) {
	t.Parallel()
	otherKey := ed25519.NewKeyFromSeed([]byte("another seed of thirty-two bytes"))
	in := func(namespace, name string, key ed25519.PrivateKey) *Realm {
		return realmWithPrincipals(t, func(r *v1alpha1.WampRealm) {
			r.Namespace, r.Spec.ClusterRef.Namespace, r.Spec.Realm, r.Spec.Dialect = namespace, "platform", name, v1alpha1.DialectCrossbar
			r.Spec.Principals[0].Cryptosign.PublicKeys = []string{public(key)}
		})
	}
	shop, other, tenant := in("platform", "shop", aliceKey), in("platform", "other", otherKey), in("lab", "lab", aliceKey)
	for name, c := range map[string]struct {
		realms []*Realm
		signer ed25519.PrivateKey
		want   string
	}{
		"one realm has the key":   {[]*Realm{other, shop}, aliceKey, "shop"},
		"a tenant copies the key": {[]*Realm{tenant, shop}, aliceKey, "shop"},
		"wrong signature":         {[]*Realm{shop}, otherKey, ""},
		"unknown key":             {[]*Realm{other}, aliceKey, ""},
		"two realms have the key": {[]*Realm{shop, in("platform", "second", aliceKey)}, aliceKey, ""},
	} {
		for _, authID := range []string{"", "alice"} {
			var a scriptedClient
			id, err := WithoutRealm(c.realms).Admit(t.Context(), a.attempt(authID, func(extra map[string]any) (string, map[string]any) {
				challenge, _ := hex.DecodeString(fmt.Sprint(extra["challenge"]))
				return hex.EncodeToString(append(ed25519.Sign(c.signer, challenge), challenge...)), nil
			}, Cryptosign))
			if id.Realm != c.want || a.method != Cryptosign || c.want == "" && uriOf(err) != wamp.ErrAuthenticationDenied {
				t.Errorf("%s, authid %q: realm %q, challenge %q, error %v, want the realm %q and a cryptosign challenge",
					name, authID, id.Realm, a.method, err, c.want)
			}
		}
	}
	if WithoutRealm([]*Realm{realmWithPrincipals(t)}) != nil {
		t.Error("a key selects a realm without the dialect")
	}
}

func TestCertificateWithAnotherAuthID(t *testing.T) {
	t.Parallel()
	leaf := &x509.Certificate{Raw: []byte("of alice"), NotAfter: time.Now().Add(time.Hour)}
	for dialect, want := range map[v1alpha1.Dialect]string{"": "", v1alpha1.DialectCrossbar: "alice"} {
		r := realmWithPrincipals(t, func(r *v1alpha1.WampRealm) {
			r.Spec.Dialect = dialect
			r.Spec.Principals[0].Certificate = &v1alpha1.CertificateCredential{Fingerprints: []string{fmt.Sprintf("%x", sha256.Sum256(leaf.Raw))}}
		})
		id, err := r.Admit(t.Context(), &Attempt{
			Methods: []string{Certificate}, AuthID: "bob", Connection: &transport.Info{TLS: &tls.ConnectionState{PeerCertificates: []*x509.Certificate{leaf}}},
		})
		if id.AuthID != want {
			t.Errorf("dialect %q: Admit() = %q, %v, want the authid %q", dialect, id.AuthID, err, want)
		}
	}
}
