package cluster

import (
	"fmt"
	"strings"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
)

func TestRestore(t *testing.T) {
	original := metav1.NewTime(time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC))
	restored := metav1.NewTime(original.AddDate(0, 1, 0))
	key := winnerKey{v1alpha1.KindWampRealm, "shop", "shop"}
	record := winnerRecord{{winnerKey: key, Realm: "shop", Created: original, UID: "first", ClusterUID: "first"}}
	for _, test := range []struct {
		name            string
		cluster, object types.UID
		realm           string
		age             time.Duration
		keepsAge        bool
		awaited         int
	}{
		{name: "nothing has changed", cluster: "first", object: "first", realm: "shop", age: 2 * restoreWindow, keepsAge: true},
		{name: "the winner was deleted", cluster: "first"},
		{name: "the winner was created again", cluster: "first", object: "second", realm: "shop"},
		{name: "the WampCluster and the winner were restored", cluster: "second", object: "second", realm: "shop", keepsAge: true},
		{name: "the winner has yet to be restored", cluster: "second", awaited: 1},
		{name: "the winner is never restored", cluster: "second", age: restoreWindow},
		{name: "an object with the winner's name has another realm", cluster: "second", object: "second", realm: "bank", awaited: 1},
		{name: "only the WampCluster is new", cluster: "second", object: "first", realm: "shop", age: 2 * restoreWindow, keepsAge: true},
	} {
		cluster := &v1alpha1.WampCluster{UID: test.cluster, CreationTimestamp: restored}
		object := &metav1.ObjectMeta{UID: test.object, CreationTimestamp: restored}
		objects := map[winnerKey]winnerObject{}
		if test.object != "" {
			objects[key] = winnerObject{Meta: object, Realm: test.realm}
		}
		kept := record.Restore(cluster, objects, restored.Add(test.age))
		awaited := len(kept.NotYetRestored(cluster))
		if object.CreationTimestamp.Equal(&original) != test.keepsAge || awaited != test.awaited || len(kept) > awaited != test.keepsAge {
			t.Errorf("%s: the object was created %v, and the record is %+v; want the original time: %t, and %d awaited objects", test.name, object.CreationTimestamp, kept, test.keepsAge, test.awaited)
		}
	}
}

// A tenant with many conflicts can neither overflow the ConfigMap of conflict winners nor displace a WampRealm's entry from it.
func TestRecordIsBounded(t *testing.T) {
	uid := types.UID(strings.Repeat("u", 36))
	objects := map[winnerKey]winnerObject{}
	var won []winnerKey
	add := func(key winnerKey) {
		objects[key] = winnerObject{Meta: &metav1.ObjectMeta{UID: uid, CreationTimestamp: metav1.Now()}, Realm: strings.Repeat("r", 255)}
		won = append(won, key)
	}
	for i := range 2 * maxEntries {
		add(winnerKey{v1alpha1.KindWampProcedure, strings.Repeat("n", 63), fmt.Sprintf("%0253d", i)})
	}
	realm := winnerKey{v1alpha1.KindWampRealm, "shop", "shop"}
	add(realm)
	text, err := winnerRecord{}.With(&v1alpha1.WampCluster{UID: uid}, objects, won).Encode()
	if err != nil || len(text) > 1<<20-16<<10 || parseWinners(text)[0].winnerKey != realm {
		t.Errorf("the record has %d bytes (error %v), and begins with %.80s; want it to fit a ConfigMap and begin with the WampRealm", len(text), err, text)
	}
}
