package operations_test

import (
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/view"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/routertest"
)

func TestDeadServiceWithoutStandbysIsANotice(t *testing.T) {
	runShop(t, routertest.Config{Replicas: 2}, "standbys: 0", func(s *shop) {
		expectNotices := func(pattern string, series float64) {
			s.t.Helper()
			time.Sleep(2 * time.Second)
			merged := view.MergeProblems(askAll[view.Problems](s, "/v1/problems"))
			s.expect("notices", describeAll(view.MissingCalleeNotices(merged.MissingCallees)), pattern)
			s.expectProblems("")
			if got := s.Metrics(1).Sum("callee_missing", `invoke="first"`); got != series {
				s.t.Errorf("the metric has %v series, want %v", got, series)
			}
		}
		only := s.instance(0, "only", answers)
		expectNotices("", 0)
		only.Kill()
		expectNotices(`CalleeMissing: Service orders in realm1: no callee\. .*scalesToZero.*`, 1)

		s.Declare(routertest.OpenRealm +
			routertest.Service("orders", "standbys: 0, scalesToZero: true") +
			routertest.Service("cold", "standbys: 0, hold: 11s") +
			routertest.Service("pool", "standbys: 0, invoke: roundrobin") +
			routertest.Procedure("mail.send", "standbys: 0, hold: 10s, invoke: first") + coldEntry)
		expectNotices(`CalleeMissing: mail.send .*\nCalleeMissing: Service pool .*`, 1)
	})
}

// coldEntry declares a service whose procedure entry sets the hold for a cold start.
const coldEntry = `
---
apiVersion: wamp-operator.io/v1alpha1
kind: WampService
metadata: {name: images}
spec: {clusterRef: {name: test}, realm: realm1, standbys: 0, procedures: [{uri: images.resize, hold: 2m}]}
`
