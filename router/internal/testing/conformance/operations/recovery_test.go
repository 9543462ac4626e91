package operations_test

import (
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/view"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/routertest"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
)

func TestLostCallsAreAnIncidentOnceCallsSucceedAgain(t *testing.T) {
	for name, router := range map[string]int{"at the same router": 2, "at another router": 1} {
		t.Run(name, func(t *testing.T) {
			runShop(t, routertest.Config{Replicas: 3}, "standbys: 0", func(s *shop) {
				s.instance(0, "one", hangs)
				s.instance(1, "two", answers)
				began := settled()
				callFor(s.caller, "orders.get", 600*time.Millisecond)
				s.Kill(0)
				time.Sleep(10 * time.Second)
				s.expectProblems(`CallsFail: .* 6 of the last 6 calls .*`)
				callFor(s.Join(router), "orders.get", time.Second)
				time.Sleep(view.SeriesStep + time.Second)
				s.expectProblems("")
				s.expectIncidents(began, `failure: .*orders moved from one to two.*; 6 calls failed.*`)
			})
		})
	}
}

// Answers from another procedure of the service end a problem of lost calls, but not one of a handler that raises.
func TestAnotherProcedureShowsThatAServiceIsBack(t *testing.T) {
	documents := routertest.OpenRealm + strings.Replace(routertest.Service("orders", "standbys: 0"), "[{", "[{uri: orders.list}, {", 1)
	for name, test := range map[string]struct {
		handler func(*wamptest.Client, *wamptest.Message)
		router  int
		want    string
	}{
		"lost, and answered at the same router": {handler: hangs, router: 2},
		"lost, and answered at another router":  {handler: hangs, router: 1},
		"raised":                                {handler: raises, router: 2, want: `CallsFail: .*`},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			routertest.Run(t, routertest.Config{Replicas: 3, Documents: documents}, func(t *testing.T, c *routertest.Cluster) {
				s := &shop{Cluster: c, t: t, caller: c.Join(2)}
				one := s.instance(0, "one", test.handler)
				if _, err := one.Register("orders.list", map[string]any{"invoke": "first"}, func(m *wamptest.Message) { one.Yield(m) }); err != nil {
					t.Fatal(err)
				}
				startInstance(t, c, 1, "two", "orders.get", "orders.list")
				settled()
				callFor(s.caller, "orders.get", 600*time.Millisecond)
				s.Kill(0)
				time.Sleep(10 * time.Second)
				s.expectProblems(`CallsFail: .* 6 of the last 6 calls .*`)
				callFor(s.Join(test.router), "orders.list", time.Second)
				time.Sleep(view.SeriesStep + time.Second)
				s.expectProblems(test.want)
			})
		})
	}
}

func TestShortBurstOfFailuresIsAnIncident(t *testing.T) {
	runShop(t, routertest.Config{}, "standbys: 0, latencyTarget: 50ms, hold: 0s", func(s *shop) {
		var calls atomic.Int32
		s.instance(0, "one", func(c *wamptest.Client, m *wamptest.Message) {
			if calls.Add(1) > 6 {
				answers(c, m)
				return
			}
			time.AfterFunc(60*time.Millisecond, func() { raises(c, m) })
		})
		began := settled()
		callFor(s.caller, "orders.get", 4*time.Second)
		s.expectProblems("")
		settled()
		s.expectIncidents(began, `failure: orders: calls of orders.get fail with wamp.error.runtime_error.*; 6 calls failed`)
	})
}

func TestCallsFindACalleeAgain(t *testing.T) {
	runShop(t, routertest.Config{}, "standbys: 0, hold: 0s", func(s *shop) {
		for range 6 {
			s.caller.StartCall("orders.get")
			time.Sleep(5 * time.Second)
		}
		s.expectProblems(`NoCallee: .*\nCallsUnserved: .*`)
		s.instance(0, "one", answers)
		callFor(s.caller, "orders.get", 2*time.Second)
		s.expectProblems("")
	})
}

// Answers from another procedure of the service end a problem of unserved calls, once their URI has a callee.
func TestAnotherProcedureShowsThatCallsFindACalleeAgain(t *testing.T) {
	service := routertest.Service("orders", "standbys: 0, hold: 0s")
	documents := routertest.OpenRealm + strings.Replace(service, "[{", "[{uri: orders.export, optional: true}, {", 1)
	for name, test := range map[string]struct {
		registered []string
		router     int
		want       string
	}{
		"answered at the same router": {registered: []string{"orders.get", "orders.export"}, router: 1},
		"answered at another router":  {registered: []string{"orders.get", "orders.export"}, router: 0},
		"still without a callee":      {registered: []string{"orders.get"}, router: 1, want: `CallsUnserved: .*`},
	} {
		t.Run(name, func(t *testing.T) {
			runShop(t, routertest.Config{Replicas: 2}, "", func(s *shop) {
				s.Declare(documents)
				callFor(s.caller, "orders.export", time.Second)
				time.Sleep(10 * time.Second)
				s.expectProblems(`NoCallee: .*\nCallsUnserved: .*`)
				startInstance(s.t, s.Cluster, 0, "one", test.registered...)
				callFor(s.Join(test.router), "orders.get", 2*time.Second)
				time.Sleep(view.SeriesStep + time.Second)
				s.expectProblems(test.want)
			})
		})
	}
}

func TestRareButSteadyFailuresStayAProblem(t *testing.T) {
	runShop(t, routertest.Config{}, "standbys: 0", func(s *shop) {
		var calls atomic.Int32
		s.instance(0, "one", func(c *wamptest.Client, m *wamptest.Message) {
			if calls.Add(1)%10 == 0 {
				raises(c, m)
			} else {
				answers(c, m)
			}
		})
		for second := range 120 {
			s.caller.StartCall("orders.get")
			time.Sleep(time.Second)
			if second > 50 {
				s.expectProblems(`CallsFail: .*`)
			}
		}
	})
}

func TestSteadyFailuresOfOneRouterStayAProblemWhileOthersSucceed(t *testing.T) {
	runShop(t, routertest.Config{Replicas: 2}, "standbys: 0", func(s *shop) {
		s.instance(0, "one", func(c *wamptest.Client, m *wamptest.Message) {
			if len(m.Args) > 0 {
				raises(c, m)
			} else {
				answers(c, m)
			}
		})
		other := s.Join(0)
		for round := range 8 {
			s.caller.StartCall("orders.get", "bad")
			callFor(other, "orders.get", 9*time.Second)
			if round >= 4 {
				s.expectProblems(`CallsFail: .*`)
			}
		}
	})
}

func TestNoticeEndsWhenItsCauseIsGone(t *testing.T) {
	runShop(t, routertest.Config{Replicas: 2}, "standbys: 0", func(s *shop) {
		notices := func() string { return describeAll(view.Notices(s.ended(), time.Now())) }
		callFor(s.caller, "stock.get", time.Second)
		s.expect("notices", notices(), `UnknownURI: .* stock.get is not registered\..*`)
		startInstance(s.t, s.Cluster, 0, "stock", "stock.get")
		s.expect("notices after the registration", notices(), "")
		if groups := s.ended().Groups; len(groups) != 1 {
			s.t.Errorf("the failed calls are %+v, want one group", groups)
		}
	})
}
