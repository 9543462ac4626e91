package cluster

import (
	"fmt"
	"strings"
	"testing"
	"time"

	appsv1 "k8s.io/api/apps/v1"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
)

func TestChangingListsAreNoDisagreement(t *testing.T) {
	const pass = 100 * time.Millisecond
	for name, test := range map[string]struct {
		// every holds, for each router, the number of reconciles after which its list hash changes. No two hashes are equal.
		every [3]int
		split bool
		want  string
	}{
		"all callee lists keep changing": {every: [3]int{1, 2, 5}},
		"one callee list never changes":  {every: [3]int{1, 1, 1000}, want: "different callee lists"},
		"no callee list ever changes":    {every: [3]int{1000, 1000, 1000}, want: "different callee lists"},
		"the callee lists change rarely": {every: [3]int{20, 20, 20}, want: "different callee lists"},
		"the routers are partitioned":    {every: [3]int{1, 1, 1}, split: true, want: "not connected"},
	} {
		t.Run(name, func(t *testing.T) {
			s := &scope{cluster: &v1alpha1.WampCluster{}, memory: &clusterState{}, now: time.Now(), view: threeRouters(nil).view}
			r := &Reconciler{Client: clientWith()}
			for n := range 200 {
				for i, every := range test.every {
					state := s.view.Replicas[fmt.Sprint("demo-", i)].State
					state.Member = fmt.Sprint("run-", i)
					state.ListHash = fmt.Sprint(i, n/every)
					state.Members = []string{"demo-0", "demo-1", "demo-2"}
					if test.split {
						state.Members = state.Members[i : i+1]
					}
				}
				holding := r.rolloutView(s, &appsv1.StatefulSet{Spec: appsv1.StatefulSetSpec{Replicas: new(int32(3))}}).Disagreement
				reported := r.observation(t.Context(), s).disagreement
				late := time.Duration(n)*pass >= gracePeriod
				right := reported == "" && (!late || holding == "")
				if test.want != "" {
					right = holding != "" && strings.Contains(reported, test.want) == late
				}
				if !right {
					t.Fatalf("reconcile %d: the status has %q, and an update waits for %q; want %q after the grace period", n, reported, holding, test.want)
				}
				s.now = s.now.Add(pass)
			}
		})
	}
}
