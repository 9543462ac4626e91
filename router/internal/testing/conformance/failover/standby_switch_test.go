package failover_test

import (
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/testing/must"
	"github.com/wamp-operator/wamp-operator/internal/testing/testrun"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/routertest"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

func TestRepeatedSwitchoversUnderLoadFailNoCall(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	t.Parallel()
	for name, tc := range map[string]struct{ invoke, fields, more string }{
		"undeclared procedures": {invoke: "first"},
		"invoke last":           {invoke: "last", fields: "failover: {}"},
		"a concurrency of 1 and a preferred instance": {invoke: "first", fields: "concurrency: 1, failover: {prefer: [i0], failbackAfter: 0s}"},
		"exclusive procedures":                        {"first", "failover: {exclusive: true}", majorityOfThree},
	} {
		t.Run(name, func(t *testing.T) {
			withStandbys(t, tc.invoke, tc.fields, tc.more, func(t *testing.T, s *standbyService) {
				callees := []*wamptest.Client{s.start(0, "i0"), s.start(1, "i1"), s.start(1, "i2")}
				time.Sleep(100 * time.Millisecond)
				s.callMeta(callees[0], switchoverURI, map[string]any{"to": "i0"})
				stop, want, term := s.startLoad(0, 0, 1, 2), []string{"i0"}, int64(0)
				for i := 1; i <= 25; i++ {
					want = append(want, fmt.Sprint("i", i%3))
					got := s.callMeta(callees[i%2], switchoverURI, map[string]any{"to": want[i]})
					if fmt.Sprint(got["procedures"]) != "[svc.a svc.b]" || wholeNumber(got["term"]) <= term {
						t.Fatalf("switchover %d after term %d returned %v, want both procedures and a larger term", i, term, got)
					}
					term = wholeNumber(got["term"])
					time.Sleep(100 * time.Millisecond)
				}
				stop()
				s.expectCalledInOrder(want...)
			})
		})
	}
}

func TestSwitchoverWaitsForOpenCalls(t *testing.T) {
	withStandbys(t, "first", "failover: {finishWithin: 2s}", "", func(t *testing.T, s *standbyService) {
		s.start(0, "a")
		s.start(1, "b")
		admin := s.c.Join(2)
		admin.StartCall("svc.a", 500, "svc.b") // the nested call must not wait for the switchover
		time.Sleep(100 * time.Millisecond)
		s.callMeta(admin, switchoverURI, nil)
		admin.StartCall("svc.b", 10_000)
		time.Sleep(100 * time.Millisecond)
		if _, err := admin.Call(switchoverURI, "svc.a"); wamptest.URI(err) != wamp.ErrTimeout {
			t.Errorf("switchover during a long call: got error %v, want %v", err, wamp.ErrTimeout)
		}
		s.expectAnswer(2, "b")
		s.expectCalledInOrder("a", "b")
		s.callMeta(admin, switchoverURI, map[string]any{"timeout": 100, "force": true})
		s.expectAnswer(2, "a")
		s.expectActiveChanges(2, "a Registered", "b Switchover", "a Switchover")
	})
}

func TestSwitchoverFailsIfTheStandbyDisconnectsMeanwhile(t *testing.T) {
	withStandbys(t, "first", "", "", func(t *testing.T, s *standbyService) {
		s.start(0, "a")
		standby, admin := s.start(1, "b"), s.c.Join(2)
		admin.StartCall("svc.a", 2000)
		time.Sleep(100 * time.Millisecond)
		time.AfterFunc(time.Second, standby.Kill)
		if _, err := admin.Call(switchoverURI, "svc.a"); wamptest.URI(err) != wamp.ErrNoAvailableCallee {
			t.Error(err)
		}
		s.expectAnswer(2, "a")
	})
}

func TestInvalidSwitchoverRequestFailsWithTheErrorURIOfItsCause(t *testing.T) {
	withStandbys(t, "first", "", "", func(t *testing.T, s *standbyService) {
		callee := s.start(0, "a")
		for _, invoke := range []string{"single", "random"} {
			if _, err := callee.Register(invoke, map[string]any{"invoke": invoke}, nil); err != nil {
				t.Fatal(err)
			}
		}
		for _, tc := range []struct {
			uri    any
			kwargs map[string]any
			want   string
		}{
			{"svc.a", nil, wamp.ErrNoAvailableCallee},
			{"svc.a", map[string]any{"to": "x"}, wamp.ErrNoAvailableCallee},
			{"svc.a", map[string]any{"to": callee.ID}, ""},
			{"svc.a", map[string]any{"to": true}, wamp.ErrInvalidArgument},
			{"svc.a", map[string]any{"timeout": 1 << 30}, wamp.ErrInvalidArgument},
			{"svc.a", map[string]any{"match": "prefix"}, wamp.ErrNoSuchRegistration},
			{"svc.a", map[string]any{"too": "x"}, wamp.ErrInvalidArgument},
			{7, nil, wamp.ErrNoSuchRegistration},
			{"single", nil, wamp.ErrInvalidArgument},
			{"random", nil, wamp.ErrInvalidArgument},
		} {
			if _, err := s.c.Join(1).CallWith(switchoverURI, []any{tc.uri}, tc.kwargs); wamptest.URI(err) != tc.want {
				t.Errorf("switchover of %v with %v: got error %v, want %q", tc.uri, tc.kwargs, err, tc.want)
			}
		}
	})
}

func TestTwoInstancesNeverWorkAtOnceDuringPlannedHandovers(t *testing.T) {
	withStandbys(t, "last", "failover: {}", "", func(t *testing.T, s *standbyService) {
		s.uris = s.uris[:1]
		s.start(2, "a")
		stop := s.startLoad(0, 1, 2)
		s.start(0, "b")
		time.Sleep(time.Second)
		newest := s.start(1, "c")
		time.Sleep(time.Second)
		if err := newest.Unregister(s.registrationID(newest)); err != nil {
			t.Fatal(err)
		}
		time.Sleep(time.Second)
		<-s.c.Drain(0)
		stop()
		s.expectCalledInOrder("a", "b", "c", "b", "a")
		s.expectActiveChanges(2, "a Registered", "b Registered", "c Registered", "b CalleeLeft", "a Drain")
	})
}

func TestPreferredInstanceTakesOverAfterTheFailbackDelay(t *testing.T) {
	withStandbys(t, "first", "failover: {prefer: [x@worker, a, b], failbackAfter: 2s}", "", func(t *testing.T, s *standbyService) {
		admin := s.start(2, "x") // This session is anonymous, so it does not match x@worker.
		stop := s.startLoad(0, 2)
		preferred := s.start(0, "a")
		s.start(1, "b")
		time.Sleep(1500 * time.Millisecond)
		s.expectCalledInOrder("x")
		time.Sleep(time.Second)
		s.callMeta(admin, switchoverURI, nil)
		time.Sleep(3 * time.Second)
		s.expectCalledInOrder("x", "a", "b")
		preferred.Kill()
		slow := s.join(0, "a") // The procedures of this instance must fail back together, however slowly it registers them.
		for _, uri := range s.uris {
			if err := s.register(slow, "a", uri); err != nil {
				t.Fatal(err)
			}
			time.Sleep(500 * time.Millisecond)
		}
		time.Sleep(3 * time.Second)
		stop()
		s.expectCalledInOrder("x", "a", "b", "a")
		s.expectActiveChanges(2, "x Registered", "a Failback", "b Switchover", "a Failback")
	})
}

func TestOnActiveEventAnnouncesEachChangeOfTheActiveCallee(t *testing.T) {
	t.Parallel()
	for name, fields := range map[string]string{"an undeclared procedure": "", "a procedure with failover": "failover: {}"} {
		t.Run(name, func(t *testing.T) {
			withStandbys(t, "first", fields, "", func(t *testing.T, s *standbyService) {
				s.uris = s.uris[:1]
				watcher := s.c.Join(2)
				events := watcher.Listen("wamp.registration.on_active", nil)
				a, b := s.start(0, "a"), s.start(1, "b")
				for _, callee := range []*wamptest.Client{a, b} {
					e := wamptest.Receive(t, events)
					if wholeNumber(e.Args[0]) == 0 && callee == b {
						e = wamptest.Receive(t, events)
					}
					if got := s.callMeta(watcher, "wamp.registration.get_active", nil); wholeNumber(e.Args[0]) != int64(callee.ID) || fmt.Sprint(got) != fmt.Sprint(e.Args[2]) {
						t.Errorf("on_active has %v and get_active %v, want session %d", e.Args, got, callee.ID)
					}
					callee.Kill()
				}
				if e := wamptest.Receive(t, events); wholeNumber(e.Args[0]) != 0 {
					t.Errorf("without callees, on_active has %v, want session 0", e.Args)
				}
			})
		})
	}
}

func TestAddingAndRemovingTheFailoverSettingUnderLoadFailsNoCall(t *testing.T) {
	withStandbys(t, "first", "", majorityOfThree, func(_ *testing.T, s *standbyService) {
		s.start(0, "a")
		s.start(1, "b")
		stop := s.startLoad(0, 1, 2)
		for _, fields := range []string{"failover: {}", "failover: {exclusive: true}", "failover: {}", "hold: 1s"} {
			s.c.Declare(routertest.OpenRealm + majorityOfThree + routertest.Procedure("svc.a", "invoke: first, "+fields))
			time.Sleep(500 * time.Millisecond)
		}
		stop()
		s.expectCalledInOrder("a")
	})
}

func TestCalleeOnTheMajoritySideStaysActiveAfterASplitHeals(t *testing.T) {
	t.Parallel()
	for name, tc := range map[string]struct{ invoke, fields, inMinority string }{
		"invoke single":                {"single", "failover: {exclusive: false}", "a"},
		"invoke first":                 {"first", "failover: {exclusive: false}", "a"},
		"exclusive with invoke single": {"single", "failover: {}", wamp.ErrUnavailable},
		"exclusive with invoke first":  {"first", "failover: {exclusive: true}", wamp.ErrUnavailable},
	} {
		t.Run(name, func(t *testing.T) {
			withStandbys(t, tc.invoke, tc.fields, majorityOfThree, func(t *testing.T, s *standbyService) {
				old := s.start(0, "a")
				var revoked atomic.Bool
				old.On(wamp.Unregistered, func(*wamptest.Message) { revoked.Store(true) })
				s.expectAnswer(2, "a")
				s.c.Split(0)
				time.Sleep(time.Second)
				s.expectAnswer(0, tc.inMinority)
				exclusive := tc.inMinority != "a"
				if got := s.callMeta(old, "wamp.registration.get_active", nil); exclusive != (wholeNumber(got["session"]) == 0) {
					t.Errorf("get_active in the minority = %v, want no session if and only if the procedure is exclusive", got)
				}
				time.Sleep(2 * time.Second)
				s.start(1, "b")
				s.uris = s.uris[:1]
				stop := s.startLoad(0, 2)
				s.c.Heal()
				s.c.Settle()
				time.Sleep(4 * time.Second)
				s.expectAnswer(0, "b")
				stop()
				s.expectCalledInOrder("a", "b")
				if exclusive {
					if end := old.End(); end == nil || end.URI != wamp.CloseSystemShutdown {
						t.Errorf("the session of the minority's callee ended with %v, want system_shutdown", end)
					}
				} else if revoked.Load() != (tc.invoke == "single") {
					t.Errorf("revocation of the minority's callee = %v, want true only with policy single", revoked.Load())
				}
				if exclusive && (len(s.terms) != 2 || s.terms[0] == 0 || !slices.IsSorted(s.terms)) {
					t.Errorf("the calls had the terms %v, want two ascending nonzero terms", s.terms)
				}
			})
		})
	}
}

func TestIsolatedStandbyDoesNotReplaceTheActiveCallee(t *testing.T) {
	withStandbys(t, "first", "failover: {}", "", func(_ *testing.T, s *standbyService) {
		s.start(0, "a")
		s.callMeta(s.start(1, "b"), switchoverURI, nil)
		stop := s.startLoad(0, 2)
		s.c.Split(0)
		time.Sleep(3 * time.Second)
		s.c.Heal()
		s.c.Settle()
		stop()
		s.expectAnswer(0, "b")
		s.expectCalledInOrder("b")
	})
}

func TestFailbackDelayStartsWhenTheEjectionEnds(t *testing.T) {
	const fields = "timeout: 100ms, outlierDetection: {consecutiveFailures: 1, baseEjectionTime: 3s}, failover: {prefer: [a], failbackAfter: 5s}"
	withStandbys(t, "first", fields, "", func(_ *testing.T, s *standbyService) {
		s.start(0, "a")
		s.start(1, "b")
		s.expectAnswer(2, "a")
		s.c.Join(2).StartCall("svc.a", 200)
		time.Sleep(7 * time.Second)
		s.expectAnswer(2, "b")
		time.Sleep(3 * time.Second)
		s.expectAnswer(2, "a")
	})
}

func TestSwitchoverToAFrozenStandbyTimesOutWithAnErrorThatMentionsTheUnansweredPing(t *testing.T) {
	withStandbys(t, "first", "failover: {finishWithin: 1s}", "", func(t *testing.T, s *standbyService) {
		active := s.start(0, "a")
		s.expectAnswer(2, "a")
		_, frozen := s.startOnHost("10.0.2.1", 1, "b")
		frozen.Pause()
		_, err := active.Call(switchoverURI, "svc.a")
		if wamptest.URI(err) != wamp.ErrTimeout || !strings.Contains(err.Error(), "has not answered a ping") {
			t.Errorf("switchover: got error %v, want a timeout that mentions the unanswered ping", err)
		}
	})
}

func TestSwitchoverResultListsOnlyTheProceduresThatMoved(t *testing.T) {
	withStandbys(t, "first", "timeout: 100ms, outlierDetection: {consecutiveFailures: 1}, failover: {}", "", func(t *testing.T, s *standbyService) {
		s.start(0, "a")
		s.start(1, "b")
		admin := s.c.Join(2)
		admin.StartCall("svc.b", 200) // This slow call gets instance a ejected for svc.b.
		time.Sleep(time.Second)
		for _, to := range []string{"b", "a"} {
			moved := s.callMeta(admin, switchoverURI, map[string]any{"to": to})["procedures"]
			if fmt.Sprint(moved) != "[svc.a]" {
				t.Errorf("the switchover to %s reports %v, want %q", to, moved, "[svc.a]")
			}
			result, err := admin.Call("svc.b", 0)
			must.Succeed(s.t, err)
			if result.Args[0] != "b" {
				t.Errorf("svc.b has moved to %v, want %q", result.Args[0], "b")
			}
		}
	})
}
