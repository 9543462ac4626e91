package cluster

import (
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/controllers/routerstate"
)

func serving(hash string) routerstate.Replica {
	return routerstate.Replica{Connected: true, Believed: true, State: &v1alpha1.RouterReplicaState{
		Ready: true, Documents: v1alpha1.RouterDocumentsState{Hash: hash},
	}}
}

// A pod is annotated at once for a new snapshot, and again at growing intervals while its router lags. After an outage of
// the API server a kubelet gets the snapshot late, so that goes on for two minutes. A pod that is up to date is not annotated.
func TestVolumeRefresh(t *testing.T) {
	start := time.Unix(1000, 0)
	now := start
	var n volumeRefresh
	var written []string
	var at []time.Duration
	for range 100 {
		annotation, again, after := n.next("new", behindSnapshot("new", serving("old")), maxRefreshes, now)
		n = after
		if annotation != "" {
			written = append(written, annotation)
			at = append(at, now.Sub(start))
		}
		if again == 0 {
			break
		}
		now = now.Add(again)
	}
	want := []time.Duration{0, 500 * time.Millisecond, 1500 * time.Millisecond, 3500 * time.Millisecond, 7500 * time.Millisecond, 15500 * time.Millisecond}
	for next := 23500 * time.Millisecond; next < 2*time.Minute; next += 8 * time.Second {
		want = append(want, next)
	}
	if len(written) != len(want) || written[0] != "new" {
		t.Fatalf("the annotations are %v, want %d, beginning with \"new\"", written, len(want))
	}
	seen := map[string]bool{}
	for i, annotation := range written {
		if seen[annotation] {
			t.Errorf("%q is written twice: the kubelet would see no change", annotation)
		}
		seen[annotation] = true
		if at[i] != want[i] {
			t.Errorf("refresh %d after %s, want %s", i, at[i], want[i])
		}
	}
	if annotation, _, _ := n.next("newer", behindSnapshot("newer", serving("old")), maxRefreshes, now); annotation != "newer" {
		t.Errorf("the annotation for the next snapshot is %q, want \"newer\"", annotation)
	}
	for name, replica := range map[string]routerstate.Replica{
		"the router is up to date":      serving("new"),
		"the router has never reported": {},
		"the router is disconnected":    {State: serving("old").State},
	} {
		if annotation, again, _ := (volumeRefresh{}).next("new", behindSnapshot("new", replica), maxRefreshes, now); annotation != "" || again != 0 {
			t.Errorf("%s: got the annotation %q and a retry after %s, want neither", name, annotation, again)
		}
	}
}
