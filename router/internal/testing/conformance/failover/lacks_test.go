package failover_test

import (
	"fmt"
	"testing"
	"time"
)

// listing declares a service for all procedures below svc, with further entries and fields.
func listing(invoke, entries, fields string) string {
	return fmt.Sprintf(`---
apiVersion: wamp-operator.io/v1alpha1
kind: WampService
metadata: {name: svc}
spec: {clusterRef: {name: test}, realm: realm1, invoke: %s, procedures: [{uri: svc., match: prefix}, %s], %s}
`, invoke, entries, fields)
}

// The state names what an instance lacks and what a drain takes away, in a pool as with a standby.
func TestStateNamesLackedProcedures(t *testing.T) {
	t.Parallel()
	const drain = "traffic: [{instances: old, percent: 0}]"
	for _, test := range []struct {
		name, invoke, entries, fields string
		// want is what the instance new lacks of the served and of the listed procedures, and what is missing.
		want string
	}{
		{"a standby", "first", "{uri: svc.a}", "", "[svc.b] [] []"},
		{"a pool", "roundrobin", "{uri: svc.a}", "", "[svc.b] [] []"},
		{"listed procedures", "random", "{uri: svc.b}, {uri: svc.c}", "", "[svc.b] [svc.b svc.c] [svc.c]"},
		{"optional procedures", "roundrobin", "{uri: svc.b, optional: true}, {uri: svc.c, optional: true}", "", "[] [] []"},
		{"a drained pool member", "roundrobin", "{uri: svc.a}", drain, "[] [] [svc.b]"},
	} {
		t.Run(test.name, func(t *testing.T) {
			withStandbys(t, test.invoke, "", majorityOfThree+listing(test.invoke, test.entries, test.fields), func(t *testing.T, s *standbyService) {
				s.must(s.register(s.join(0, "old"), "old", "svc.a", "svc.b"))
				time.Sleep(time.Second)
				s.must(s.register(s.join(1, "new"), "new", "svc.a"))
				time.Sleep(time.Second)
				state := s.state(2)
				successor := state.Instances[1]
				got := fmt.Sprint(successor.Lacked.URIs(), successor.LackedListed.URIs(), state.Missing)
				if got != test.want || successor.Lacks != len(successor.Lacked.URIs()) || state.Instances[0].Lacks != 0 {
					t.Errorf("got %s, want %s: %+v", got, test.want, state)
				}
			})
		})
	}
}
