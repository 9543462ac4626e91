package operations_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/router/internal/testing/routertest"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// expectFailedCalls checks the latest call of the only group of failed calls.
func (s *shop) expectFailedCalls(want string) {
	s.t.Helper()
	groups := s.ended().Groups
	if len(groups) != 1 {
		s.t.Fatalf("the failed calls are %+v, want one group", groups)
	}
	call := groups[0].Latest[0]
	got := fmt.Sprintf("%d %s at %q: waited %.0f, ran %.0f, took %.0f", groups[0].Count, groups[0].Cause, call.Instance, call.WaitedSeconds, call.RanSeconds, call.TookSeconds)
	if got != want {
		s.t.Errorf("the failed calls are\n%s, want\n%s", got, want)
	}
}

// expectCompleteSince checks, within a few seconds, from when the list of failed calls claims to be complete.
func (s *shop) expectCompleteSince(want time.Time) {
	s.t.Helper()
	if got, _ := s.ended().CompleteSince(true, false, time.Now()); got.Sub(want).Abs() > 5*time.Second {
		s.t.Errorf("the list is complete since %v, want %v", got, want)
	}
}

func TestFailedCallsSurviveRollingRestarts(t *testing.T) {
	for name, calleeRouter := range map[string]int{"callee at another router": 0, "callee at the caller's router": 2} {
		t.Run(name, func(t *testing.T) {
			runShop(t, routertest.Config{Replicas: 3}, "standbys: 0", func(s *shop) {
				started := time.Now()
				one := s.instance(calleeRouter, "one", hangs)
				callFor(s.caller, "orders.get", 200*time.Millisecond)
				time.Sleep(7 * time.Second)
				one.Kill()
				time.Sleep(time.Second)
				stop(s.caller)
				for restart := range 2 * s.Size() {
					s.Restart(restart % s.Size())
					s.Settle()
					time.Sleep(time.Second)
					s.expectFailedCalls(`2 Lost at "one": waited 0, ran 7, took 0`)
				}
				s.expectCompleteSince(started)
			})
		})
	}
}

func TestFailedCallsKeepTheirFiguresWhenTheCalleesRouterIsLostLater(t *testing.T) {
	runShop(t, routertest.Config{Replicas: 3}, "standbys: 0", func(s *shop) {
		one := s.instance(0, "one", hangs)
		s.caller.StartCall("orders.get")
		time.Sleep(20 * time.Second)
		one.Kill()
		time.Sleep(time.Second)
		s.Kill(0)
		killed := time.Now()
		time.Sleep(10 * time.Second)
		s.Start(0)
		s.Settle()
		s.expectFailedCalls(`1 Lost at "one": waited 0, ran 20, took 0`)
		s.expectCompleteSince(killed)
	})
}

func TestCallThatIsLostWithARouterIsNotSaidToHaveWaited(t *testing.T) {
	runShop(t, routertest.Config{Replicas: 3}, "standbys: 0", func(s *shop) {
		s.instance(0, "one", hangs)
		s.caller.StartCall("orders.get")
		time.Sleep(7 * time.Second)
		s.Kill(0)
		time.Sleep(10 * time.Second)
		s.expectFailedCalls(`1 Lost at "": waited 0, ran 0, took 7`)
	})
}

func TestListOfFailedCallsIsNotCompleteAfterItHasDroppedSome(t *testing.T) {
	runShop(t, routertest.Config{}, "standbys: 0", func(s *shop) {
		flooded := settled()
		for i := range 100 {
			s.caller.StartCall(fmt.Sprint("typo.", i))
		}
		time.Sleep(time.Minute)
		s.expectCompleteSince(flooded)
		if slowSince, _ := s.ended().CompleteSince(false, true, time.Now()); !slowSince.Before(flooded) {
			s.t.Errorf("the slow calls are complete since %v, want since the router's start", slowSince)
		}
	})
}

func TestCallThatIsGivenUpWithoutACalleeHasNotRun(t *testing.T) {
	for name, giveUp := range map[string]func(*wamptest.Client, wamp.ID){
		"killnowait": func(c *wamptest.Client, call wamp.ID) { c.Cancel(call, nil) },
		"kill":       func(c *wamptest.Client, call wamp.ID) { c.Cancel(call, map[string]any{"mode": "kill"}) },
		"skip":       func(c *wamptest.Client, call wamp.ID) { c.Cancel(call, map[string]any{"mode": "skip"}) },
		"GOODBYE":    func(c *wamptest.Client, _ wamp.ID) { stop(c) },
		"a crash":    func(c *wamptest.Client, _ wamp.ID) { c.Kill() },
	} {
		t.Run(name, func(t *testing.T) {
			runShop(t, routertest.Config{Replicas: 3}, "standbys: 0", func(s *shop) {
				call, _ := s.caller.StartOptions("orders.get", nil, nil)
				time.Sleep(3 * time.Second)
				giveUp(s.caller, call)
				time.Sleep(time.Second)
				s.expectFailedCalls(`1 GivenUp at "": waited 3, ran 0, took 0`)
			})
		})
	}
}

func TestCallWithoutAMajorityNamesThatCause(t *testing.T) {
	runShop(t, routertest.Config{Replicas: 3}, "standbys: 0", func(s *shop) {
		s.instance(2, "one", answers)
		s.Kill(0)
		s.Kill(1)
		time.Sleep(10 * time.Second)
		s.Join(2).StartCall("orders.get")
		time.Sleep(time.Second)
		s.expectFailedCalls(`1 NoMajority at "": waited 0, ran 0, took 0`)
	})
}
