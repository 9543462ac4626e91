package operations_test

import (
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/testing/testrun"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/routertest"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
)

// An incident names the lease that calls waited for, although the lease is longer than the quiet period that ends an incident.
func TestIncidentNamesTheLeaseThatCallsWaitedFor(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	const lease = "calls of orders waited for the lease of the previous instance"
	const crashed = `\(the instance crashed or lost its connection\)`
	for name, tc := range map[string]struct {
		standby bool
		// fault happens to the instance that has the lease.
		fault func(s *shop, one *wamptest.Client)
		want  string
	}{
		"the lease holder crashes": {
			true,
			func(_ *shop, one *wamptest.Client) { one.Kill() },
			`failure: orders moved from one to two ` + crashed + `; ` + lease + `; calls waited up to \d+ s; no call failed`,
		},
		"the lease holder's router loses power": {
			true,
			func(s *shop, _ *wamptest.Client) { s.PowerOff(0) },
			`failure: \S+0 lost; orders moved from one to two; ` + lease + `; calls waited up to \d+ s; no call failed.*`,
		},
		"the lease holder crashes and restarts, without a standby": {
			false,
			func(s *shop, one *wamptest.Client) {
				one.Kill()
				time.Sleep(time.Second)
				s.instance(0, "one", answers)
			},
			`failure: orders had no instance for [\d.]+ m?s; ` + lease + `; calls waited up to \d+ s; no call failed`,
		},
		"the lease holder crashes, and no instance is left": {
			false,
			func(_ *shop, one *wamptest.Client) { one.Kill() },
			`(?s:.*\n)?failure: orders lost all instances; calls waited up to \d+ s; 10 calls failed`,
		},
		"the holder releases the lease and stops": {
			true,
			func(_ *shop, one *wamptest.Client) {
				askLease(one, "wamp.service.release", "orders.get", nil)
				stop(one)
			},
			`routine: orders moved from one to two \(the instance stopped\); no call failed`,
		},
	} {
		t.Run(name, func(t *testing.T) {
			runShop(t, routertest.Config{Replicas: 3}, "idempotent: true, hold: 40s, timeout: 1m, failover: {leaseDuration: 30s}", func(s *shop) {
				one := s.instance(0, "one", answers)
				if tc.standby {
					s.instance(1, "two", answers)
				}
				began := settled()
				askLease(one, "wamp.service.lease", "orders.get", nil)
				time.Sleep(time.Second) // Wait until the other routers know of the lease.
				tc.fault(s, one)
				callFor(s.caller, "orders.get", time.Second)
				time.Sleep(35 * time.Second)
				settled()
				s.expectIncidents(began, tc.want)
			})
		})
	}
}
