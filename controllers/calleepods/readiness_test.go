package calleepods

import (
	"slices"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
)

// serviceOf returns a service and its pods. Each entry is "WORKLOAD RELEASE PROCEDURES [FLAG...]". RELEASE is a digit that
// grows with the release's creation time, and PROCEDURES has a letter for each procedure. The flags are ready, opening, active,
// drained and stable. The flag stable puts the instance into a group of spec.traffic.
func serviceOf(entries []string) (s service, pods []*gatedPod) {
	s = service{name: "billing"}
	for _, entry := range entries {
		words := strings.Fields(entry)
		has := func(flag string) bool { return slices.Contains(words[3:], flag) }
		role := &gatedPod{
			pod:     &pod{revision: revision{kindReplicaSet, words[0] + words[1]}},
			release: release{workload: types.UID(words[0]), created: time.Unix(int64(words[1][0]), 0)},
		}
		if has("ready") {
			role.gate = corev1.ConditionTrue
		}
		role.gateAboutToOpen = has("opening")
		state := &v1alpha1.RouterInstanceState{ProcedureSet: words[2]}
		state.Drained = has("drained")
		if has("stable") {
			state.Traffic = "stable-*"
			s.traffic = []v1alpha1.TrafficShare{{Instances: state.Traffic, Percent: 95}}
		}
		s.instances = append(s.instances, instance{RouterInstanceState: state, callee: &callee{gatedPod: role}, active: has("active")})
		pods = append(pods, role)
	}
	for _, i := range s.instances {
		for _, other := range s.instances {
			lacked := slices.DeleteFunc(strings.Split(other.ProcedureSet, ""), func(uri string) bool { return strings.Contains(i.ProcedureSet, uri) })
			s.comparisons = append(s.comparisons, v1alpha1.RouterSetComparison{
				Set: i.ProcedureSet, Other: other.ProcedureSet, Lacks: len(lacked), Lacked: v1alpha1.NewURIList(lacked...),
			})
		}
	}
	return s, pods
}

func TestWhatAPodNeeds(t *testing.T) {
	const pause = "may still be registering"
	for name, test := range map[string]struct {
		// pods has entries for serviceOf. The test checks the gate of the first pod.
		pods []string
		want string
	}{
		"a stable pod beside a canary":                {[]string{"main 1 a", "main 1 a ready", "canary 2 ab ready"}, ""},
		"a stable pod beside a stalled release":       {[]string{"main 1 ab", "main 1 ab ready", "main 2 ac"}, ""},
		"the only stable pod beside a canary":         {[]string{"main 1 a", "canary 2 ab ready"}, pause},
		"the only old pod beside a stalled release":   {[]string{"main 1 ab", "main 2 ac"}, pause},
		"a stalled release beside an opening old pod": {[]string{"main 2 ac", "main 1 ab opening"}, "registered b,"},
		"a pod that is still registering":             {[]string{"main 2 a", "main 2 ac ready", "main 1 a ready"}, "registered c,"},
		"a sibling has a procedure of its own":        {[]string{"main 1 a", "main 1 ab ready", "main 1 a ready"}, ""},
		"a restart of stable pods beside a canary":    {[]string{"main 3 a", "main 1 a ready", "canary 2 ab ready"}, ""},
		"a canary of the same workload":               {[]string{"main 3 a", "main 1 a ready stable", "main 2 ab ready"}, ""},
		"a canary that drops a procedure":             {[]string{"canary 2 a", "main 1 ab ready stable"}, "registered b,"},
		"a release that renames a procedure":          {[]string{"main 2 ac", "main 1 ab ready"}, "registered b,"},
		"an active release that renames a procedure":  {[]string{"main 2 acd active", "main 1 ab ready"}, "registered b,"},
		"two unready pods that rename a procedure":    {[]string{"main 2 acd", "main 2 acd active", "main 1 ab ready"}, "registered b,"},
		"a procedure that only a standby has":         {[]string{"main 2 a", "main 1 a ready active", "main 1 ab ready"}, ""},
		"a procedure of a drained instance":           {[]string{"green 2 a", "blue 1 ab ready drained"}, ""},
		"a rollback":                                  {[]string{"main 1 a", "main 2 ab ready"}, pause},
		"the second pod of a rollback":                {[]string{"main 1 a", "main 1 a ready", "main 2 ab ready"}, ""},
	} {
		s, pods := serviceOf(test.pods)
		got, _ := gateObstacle(pods[0], pods, declarations{services: []service{s}}, time.Time{})
		if !strings.Contains(got, test.want) || (got == "") != (test.want == "") {
			t.Errorf("%s: gateObstacle = %q, want %q", name, got, test.want)
		}
	}
}

// The readiness gate also works for instances that routers have not compared, from the number of procedures that each lacks.
func TestSiblingWithoutComparisons(t *testing.T) {
	s, pods := serviceOf([]string{"main 1 a", "main 1 a ready", "canary 2 ab ready"})
	s.comparisons = nil
	for _, i := range s.instances {
		i.ProcedureSet = ""
	}
	s.instances[1].Lacks = 1
	for lacks, opens := range map[int]bool{1: true, 2: false} {
		s.instances[0].Lacks = lacks
		got, _ := gateObstacle(pods[0], pods, declarations{services: []service{s}}, time.Time{})
		if (got == "") != opens {
			t.Errorf("a pod lacks %d procedures and its sibling 1: gateObstacle = %q, want an open gate: %t", lacks, got, opens)
		}
	}
}
