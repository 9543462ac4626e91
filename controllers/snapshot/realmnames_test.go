package snapshot

import (
	"testing"

	"k8s.io/apimachinery/pkg/types"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
)

func TestRealmChangesItsNamespaceAfterRoutersRemovedIt(t *testing.T) {
	t.Parallel()
	for _, restarted := range []bool{false, true} {
		store, name := NewStore(), types.NamespacedName{Namespace: "platform", Name: "demo"}
		publish := func(namespace, want string) *Snapshot {
			t.Helper()
			info := sharedCluster()
			info.RealmNamespaces = store.RealmNamespaces(name)
			s := new(Compiler).Compile(info, []v1alpha1.WampRealm{realm(namespace, "r", "orders", 1)}, nil, nil)
			s.Resolve("salt", nil)
			store.Publish(name, s)
			expect(t, s, key(v1alpha1.KindWampRealm, namespace, "r"), want)
			return s
		}
		first := publish("shop", ReasonAccepted)
		if restarted {
			store = NewStore()
			store.Recall(name, first.Parts, first.Credentials)
		}
		if store.ReleaseRealms(name, nil) {
			t.Error("the name of a published realm is free")
		}
		without := publish("lab", ReasonConflict)
		for _, behind := range []string{first.Hash, "", "unknown"} {
			if store.ReleaseRealms(name, []string{without.Hash, behind}) {
				t.Errorf("the name is free while a router serves %q", behind)
			}
			publish("lab", ReasonConflict)
		}
		if !store.ReleaseRealms(name, []string{without.Hash, without.Hash}) {
			t.Error("the name is not free when all routers have removed the realm")
		}
		publish("lab", ReasonAccepted)
		publish("shop", ReasonConflict)
		publish("lab", ReasonAccepted) // the realm name's previous namespace can reuse it at once
	}
}
