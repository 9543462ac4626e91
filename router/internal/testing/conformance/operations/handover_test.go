package operations_test

import (
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/view"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/routertest"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

const delayedBy = `calls of orders.get delayed a handover \(set duringHandover: Overlap [^)]*\)`

// takes returns a handler that answers after the given duration.
func takes(took time.Duration) func(*wamptest.Client, *wamptest.Message) {
	return func(c *wamptest.Client, m *wamptest.Message) { time.AfterFunc(took, func() { c.Yield(m) }) }
}

func TestCallThatDelaysAHandoverIsNamed(t *testing.T) {
	runShop(t, routertest.Config{Replicas: 2}, "standbys: 0, failover: {finishWithin: 1m}", func(s *shop) {
		s.instance(0, "one", takes(35*time.Second))
		s.instance(1, "two", answers)
		began := settled()
		s.caller.StartCall("orders.get")
		time.Sleep(time.Second)
		s.Join(1).StartCall("wamp.registration.switchover", "orders.get")
		time.Sleep(20 * time.Second)
		s.expectProblems("")
		s.expect("notices", describeAll(view.Notices(s.ended(), time.Now())),
			`HandoverDelayed: Realm realm1: orders.get delayed a handover\. Its calls at one .*: set duringHandover: Overlap .*\.`)
		s.expectIncidents(began, "routine: "+delayedBy)
		for router, ended := range askAll[view.EndedCalls](s, "/v1/ended") {
			for cause := range ended.Totals {
				if cause != view.CauseHandoverDelayed {
					s.t.Errorf("router %s reports calls with the cause %s, want only the delay", router, cause)
				}
			}
		}

		time.Sleep(time.Minute)
		s.expectProblems("")
		s.expectIncidents(began, `routine: orders moved from one to two \(switchover\); `+delayedBy+`.*`)
	})
}

func TestCallsThatAHandoverEndsAreNoFailures(t *testing.T) {
	runShop(t, routertest.Config{Replicas: 2}, "standbys: 0", func(s *shop) {
		s.Declare(routertest.OpenRealm + `
---
apiVersion: wamp-operator.io/v1alpha1
kind: WampService
metadata: {name: orders}
spec: {clusterRef: {name: test}, realm: realm1, standbys: 0, procedures: [{uri: orders., match: prefix, duringHandover: End}]}
`)
		s.instance(0, "one", hangs)
		s.instance(1, "two", answers)
		began := settled()
		callers := []*wamptest.Client{s.caller, s.Join(0)}
		var replies []<-chan *wamptest.Message
		for i := range 20 {
			replies = append(replies, callers[i%2].StartCall("orders.get"))
		}
		time.Sleep(5 * time.Second)
		s.Join(1).StartCall("wamp.registration.switchover", "orders.get")
		for _, reply := range replies {
			if got := wamptest.Receive(s.t, reply); got.URI != wamp.ErrCanceled {
				s.t.Fatalf("the call ended with %v %s, want %v", got.Type, got.URI, wamp.ErrCanceled)
			}
		}
		settled()
		s.expectProblems("")
		s.expectIncidents(began, `routine: orders moved from one to two \(switchover\); no call failed`)
		s.expect("notices", describeAll(view.Notices(s.ended(), time.Now())), "")
	})
}
