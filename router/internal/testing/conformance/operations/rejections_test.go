package operations_test

import (
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/testing/testrun"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/routertest"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// rejectsArguments answers a call with the error that its argument names, if it has one.
func rejectsArguments(c *wamptest.Client, m *wamptest.Message) {
	if len(m.Args) == 0 {
		c.Yield(m)
		return
	}
	c.Fail(m, m.Args[0].(string))
}

func TestCalleeThatKeepsRejectingCalls(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	runShop(t, routertest.Config{Replicas: 2}, "standbys: 0", func(s *shop) {
		callee := s.instance(0, "one", rejectsArguments)
		if _, err := callee.Register("orders.list", map[string]any{"invoke": "first"}, func(m *wamptest.Message) { callee.Yield(m) }); err != nil {
			s.t.Fatal(err)
		}
		// The parameters good and bad are the numbers of successful and failing calls of orders.get per round. Most calls of the
		// service succeed.
		call := func(rounds, good, bad int, errorURI string) {
			for range rounds {
				for range good {
					s.caller.StartCall("orders.get")
				}
				for range bad {
					s.caller.StartCall("orders.get", errorURI)
				}
				for range 10 {
					s.caller.StartCall("orders.list")
				}
				time.Sleep(100 * time.Millisecond)
			}
			time.Sleep(2 * time.Second)
		}
		began := settled()
		call(1, 0, 9, wamp.ErrInvalidArgument)
		s.expectProblems("")
		call(50, 2, 1, wamp.ErrInvalidArgument)
		s.expectProblems("")
		call(1, 1, 40, "orders.error.sold_out")
		s.expectProblems("")
		call(1, 1, 40, wamp.ErrCanceled)
		s.expectProblems("")
		s.expectIncidents(began, "")

		for _, errorURI := range []string{wamp.ErrInvalidArgument, "wamp.error.invalid_payload"} {
			time.Sleep(2 * time.Minute) // Wait until the successful calls no longer count as recent.
			began = settled()
			call(20, 1, 2, errorURI)
			s.expectProblems(`CallsFail: orders.get in realm1: calls fail\. one has answered 40 of its last 59 calls .* ` + errorURI + `\..*`)
			time.Sleep(10 * time.Second)
			s.expectIncidents(began, "failure: orders: calls of orders.get fail with "+errorURI)
			call(1, 20, 0, "")
			s.expectProblems("")
		}

		call(1, 100, 12, wamp.ErrInvalidArgument) // A short burst of failures after many successful calls is not a problem.
		s.expectProblems("")
		time.Sleep(10 * time.Second)
		s.expectProblems("")
		call(1, 0, 1, wamp.ErrInvalidArgument) // With this call, the failures have lasted long enough to be a problem.
		s.expectProblems("CallsFail: .*")
		s.instance(0, "earlier", answers)
		stop(callee)
		time.Sleep(2 * time.Second)
		s.expectProblems("")
	})
}

func TestIncidentOfAReleaseThatRejectsAllCalls(t *testing.T) {
	runShop(t, routertest.Config{Replicas: 2}, "standbys: 0", func(s *shop) {
		old := s.instance(0, "old", answers)
		s.instance(0, "new", rejectsArguments)
		began := settled()
		stop(old)
		for range 100 {
			time.Sleep(100 * time.Millisecond)
			s.caller.StartCall("orders.get", wamp.ErrInvalidArgument)
		}
		time.Sleep(10 * time.Second)
		s.expectIncidents(began, `failure: orders moved from old to new .* fail with wamp.error.invalid_argument`)
	})
}
