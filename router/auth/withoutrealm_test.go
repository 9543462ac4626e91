package auth

import (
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
		t.Errorf("%+v, want the authenticator of the cluster's namespace", lobby)
	}
	if WithoutRealm([]*Realm{in("lab"), in("shop")}) != nil {
		t.Error("one tenant gets the tickets of another")
	}
}
