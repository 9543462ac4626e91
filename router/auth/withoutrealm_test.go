package auth

import (
	"context"
	"crypto/ed25519"
	"encoding/hex"
	"testing"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
)

func TestTenantsDoNotDisableLoginsWithoutRealm(t *testing.T) {
	t.Parallel()
	in := func(namespace string) *Realm {
		r := &v1alpha1.WampRealm{Spec: v1alpha1.WampRealmSpec{
			ClusterRef: v1alpha1.ClusterReference{Namespace: "platform"}, Realm: namespace,
			Authenticators: []v1alpha1.Authenticator{{Methods: []v1alpha1.AuthMethod{v1alpha1.AuthTicket}, Procedure: "login"}},
		}}
		r.Namespace = namespace
		return Compile(r)
	}
	if lobby := WithoutRealm([]*Realm{in("lab"), in("platform"), in("shop")}); lobby == nil || lobby.authenticators[Ticket].realm != "platform" {
		t.Errorf("WithoutRealm() = %+v, want the authenticator of the cluster's namespace", lobby)
	}
	if WithoutRealm([]*Realm{in("lab")}) != nil {
		t.Error("a tenant gets the tickets of clients that name no realm")
	}
}

// A client that names no realm can join only a realm in the cluster's namespace, whichever authenticators the tenants have.
func TestTenantsTakeNoClientsWithoutRealm(t *testing.T) {
	t.Parallel()
	in := func(namespace string, methods ...v1alpha1.AuthMethod) *Realm {
		return realmWithPrincipals(t, func(r *v1alpha1.WampRealm) {
			r.Namespace, r.Spec.ClusterRef.Namespace, r.Spec.Realm, r.Spec.Dialect = namespace, "platform", namespace, v1alpha1.DialectCrossbar
			r.Spec.Authenticators = []v1alpha1.Authenticator{{Methods: methods, Procedure: namespace}}
		})
	}
	lab := in("lab", v1alpha1.AuthTicket, v1alpha1.AuthCryptosign)
	otherKey := ed25519.NewKeyFromSeed([]byte("another seed of thirty-two bytes"))
	for name, c := range map[string]struct {
		platform *Realm
		key      ed25519.PrivateKey
		methods  []string
		want     string
	}{
		"a static key":                             {in("platform"), aliceKey, []string{Cryptosign}, "platform"},
		"a static key after a ticket":              {in("platform"), aliceKey, []string{Ticket, Cryptosign}, "platform"},
		"a key that is not static":                 {in("platform"), otherKey, []string{Cryptosign}, ""},
		"a ticket before a key that is not static": {in("platform"), otherKey, []string{Ticket, Cryptosign}, ""},
		"both realms have an authenticator":        {in("platform", v1alpha1.AuthCryptosign), otherKey, []string{Ticket, Cryptosign}, "platform"},
		"only the tenant has the method":           {in("platform", v1alpha1.AuthCryptosign), otherKey, []string{Ticket}, ""},
	} {
		a := new(scriptedClient).attempt("alice", func(extra map[string]any) (string, map[string]any) {
			text, _ := extra["challenge"].(string)
			challenge, _ := hex.DecodeString(text)
			return hex.EncodeToString(ed25519.Sign(c.key, challenge)), nil
		}, c.methods...)
		a.Extra, a.Caller = map[string]any{"pubkey": public(c.key)}, selectsItsRealm{}
		a.OtherRealm = func(name string) *Realm { return map[string]*Realm{"lab": lab, "platform": c.platform}[name] }
		if id, err := WithoutRealm([]*Realm{lab, c.platform}).Admit(t.Context(), a); id.Realm != c.want {
			t.Errorf("%s: realm %q, %v; want %q", name, id.Realm, err, c.want)
		}
	}
}

// selectsItsRealm is an authenticator that admits every client to the realm in which it is registered.
type selectsItsRealm struct{}

func (selectsItsRealm) CallInternal(_ context.Context, realm, _ string, _ []any, _ map[string]any) ([]any, map[string]any, error) {
	return nil, map[string]any{"realm": realm, "role": "user"}, nil
}
