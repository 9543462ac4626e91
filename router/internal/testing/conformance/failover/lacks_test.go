package failover_test

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/internal/testing/must"
)

// prefixServiceWith declares a service for all procedures below svc, with further entries and fields.
func prefixServiceWith(invoke, entries, fields string) string {
	return fmt.Sprintf(`---
apiVersion: wamp-operator.io/v1alpha1
kind: WampService
metadata: {name: svc}
spec: {clusterRef: {name: test}, realm: realm1, invoke: %s, procedures: [{uri: svc., match: prefix}, %s], %s}
`, invoke, entries, fields)
}

// The service state lists the procedures that an instance lacks, and those that a drain leaves unserved. It does so for pools and
// for services with standbys.
func TestAdminAPIListsTheProceduresThatAnInstanceLacks(t *testing.T) {
	t.Parallel()
	const drain = "traffic: [{instances: old, percent: 0}]"
	for _, test := range []struct {
		name, invoke, entries, fields string
		// want holds three lists: the served procedures that the instance "new" lacks, the declared ones that it lacks, and those
		// that are unserved.
		want string
	}{
		{"a standby lacks a procedure of the active instance", "first", "{uri: svc.a}", "", "[svc.b] [] []"},
		{"a pool worker lacks a procedure of another worker", "roundrobin", "{uri: svc.a}", "", "[svc.b] [] []"},
		{"a listed procedure without a callee is reported as missing", "random", "{uri: svc.b}, {uri: svc.c}", "", "[svc.b] [svc.b svc.c] [svc.c]"},
		{"optional procedures are not reported", "roundrobin", "{uri: svc.b, optional: true}, {uri: svc.c, optional: true}", "", "[] [] []"},
		{"a procedure that only a drained worker has is reported as missing", "roundrobin", "{uri: svc.a}", drain, "[] [] [svc.b]"},
	} {
		t.Run(test.name, func(t *testing.T) {
			withStandbys(t, test.invoke, "", majorityOfThree+prefixServiceWith(test.invoke, test.entries, test.fields), func(t *testing.T, s *standbyService) {
				must.Succeed(s.t, s.register(s.join(0, "old"), "old", "svc.a", "svc.b"))
				time.Sleep(time.Second)
				must.Succeed(s.t, s.register(s.join(1, "new"), "new", "svc.a"))
				time.Sleep(time.Second)
				state := s.state(2)
				successor := state.Instances[1]
				got := fmt.Sprint(successor.Lacked.URIs(), successor.LackedListed.URIs(), state.Missing)
				if got != test.want || successor.Lacks != len(successor.Lacked.URIs()) || state.Instances[0].Lacks != 0 {
					t.Errorf("lacked, lacked listed and missing procedures = %s, want %s; state: %+v", got, test.want, state)
				}
			})
		})
	}
}

// The service state says which procedures each instance lacks compared with each other instance, whichever is active. The readiness
// gate needs that comparison.
func TestAdminAPIListsWhichProceduresEachInstanceLacksComparedWithTheOthers(t *testing.T) {
	documents := majorityOfThree + prefixServiceWith("first", "{uri: svc.extra, optional: true}", "")
	withStandbys(t, "first", "", documents, func(t *testing.T, s *standbyService) {
		must.Succeed(s.t, s.register(s.join(0, "old"), "old", "svc.a", "svc.b"))
		must.Succeed(s.t, s.register(s.join(1, "twin"), "twin", "svc.b", "svc.a", "svc.extra"))
		must.Succeed(s.t, s.register(s.join(2, "new"), "new", "svc.a", "svc.c", "svc.d"))
		time.Sleep(time.Second)
		sets := map[string]string{}
		for _, instance := range s.state(0).Instances {
			sets[instance.Instance] = instance.ProcedureSet
		}
		if sets["old"] != sets["twin"] {
			t.Errorf("the procedure sets are %v, want the same set for old and twin, which differ only in an optional procedure", sets)
		}
		want := []v1alpha1.RouterSetComparison{
			{Set: sets["old"], Other: sets["new"], Lacks: 2, Lacked: "svc.c svc.d"},
			{Set: sets["new"], Other: sets["old"], Lacks: 1, Lacked: "svc.b"},
		}
		if got := s.state(2).Comparisons; !slices.Equal(got, want) {
			t.Errorf("Comparisons = %+v, want %+v", got, want)
		}
	})
}
