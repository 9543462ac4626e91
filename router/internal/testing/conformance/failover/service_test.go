package failover_test

import (
	"encoding/json"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/internal/testing/must"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/memnet"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/routertest"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// withService runs a test on three replicas with partitionPolicy Majority and a WampService for all procedures below svc.
func withService(t *testing.T, invoke, fields string, test func(*testing.T, *standbyService)) {
	t.Helper()
	withStandbys(t, invoke, "", majorityOfThree+routertest.Service("svc", "invoke: "+invoke+", "+fields), test)
}

// startOnHost is like start, but connects the callee from its own host, which the test can pause.
func (s *standbyService) startOnHost(ip string, replica int, instance string) (*wamptest.Client, *memnet.Host) {
	s.t.Helper()
	host := s.c.ClientHost(ip)
	conn := s.c.DialFrom(host, "ws://"+s.c.Address(replica)+"/ws?instance="+instance, wamp.MessagePack)
	callee, err := wamptest.Enter(s.t, conn, wamptest.Hello(routertest.Realm, wamp.MessagePack), nil)
	if err != nil {
		s.t.Fatal(err)
	}
	must.Succeed(s.t, s.register(callee, instance))
	s.t.Cleanup(host.Resume)
	return callee, host
}

func (s *standbyService) state(replica int) v1alpha1.RouterServiceState {
	s.t.Helper()
	var state v1alpha1.RouterState
	must.Succeed(s.t, json.Unmarshal([]byte(s.c.Admin(replica, "/v1/state?procedures=declared")), &state))
	if len(state.Services) != 1 || len(state.Procedures) != 0 {
		s.t.Fatalf("state = %+v, want one service and no procedures", state)
	}
	return state.Services[0]
}

func TestServiceHasOneActiveInstanceWhenTwoRegisterConcurrently(t *testing.T) {
	t.Parallel()
	for _, invoke := range []string{"single", "first", "last"} {
		t.Run(invoke, func(t *testing.T) {
			withService(t, invoke, "", func(t *testing.T, s *standbyService) {
				s.uris = nil
				for i := range 20 {
					s.uris = append(s.uris, fmt.Sprint("svc.p", i))
				}
				reversed := slices.Clone(s.uris)
				slices.Reverse(reversed)
				var registering sync.WaitGroup
				var refused atomic.Int32
				for i, uris := range [][]string{s.uris, reversed} {
					callee := s.join(i, fmt.Sprint("i", i))
					registering.Go(func() {
						if s.register(callee, fmt.Sprint("i", i), uris...) != nil {
							refused.Add(1)
						}
					})
				}
				registering.Wait()
				time.Sleep(2 * time.Second)
				s.startLoad(0, 2)()
				if len(s.order) != 1 || len(s.terms) != 1 || s.terms[0] == 0 || (refused.Load() == 1) != (invoke == "single") {
					t.Errorf("calls went to %v in the terms %v, and %d instances were refused; want one instance, one nonzero term, and a refusal only with single", s.order, s.terms, refused.Load())
				}
				if state := s.state(2); state.Procedures != 20 || state.Term != uint64(s.terms[0]) || state.MissingCount != 0 {
					t.Errorf("service state = %+v, want 20 procedures, none missing, and the term of the calls", state)
				}
			})
		})
	}
}

func TestStandbyGetsNoCallEvenOfAProcedureThatTheActiveInstanceLacks(t *testing.T) {
	withService(t, "first", "hold: 1s", func(t *testing.T, s *standbyService) {
		active := s.join(0, "a")
		must.Succeed(s.t, s.register(active, "a", "svc.b", "svc.c"))
		standby := s.start(1, "b")
		s.expectAnswer(2, wamp.ErrNoSuchProcedure)
		s.expectAnswer(1, wamp.ErrNoSuchProcedure)
		if state := s.state(2); !slices.Equal(state.Missing, []string{"svc.a"}) {
			t.Errorf("service state = %+v, want svc.a missing", state)
		}
		must.Succeed(s.t, s.register(standby, "b", "svc.c")) // the standby now has more procedures than the active instance
		time.Sleep(6 * time.Second)
		s.expectAnswer(2, "b")
		if _, err := active.CallWith(switchoverURI, nil, map[string]any{"service": "svc"}); wamptest.URI(err) != wamp.ErrNoAvailableCallee {
			t.Errorf("a switchover to an instance that lacks a procedure: got error %v, want %v", err, wamp.ErrNoAvailableCallee)
		}
		s.expectCalledInOrder("b")
	})
}

func TestCalleeGetsTheEventWithItsNewTermBeforeTheFirstInvocation(t *testing.T) {
	withService(t, "first", "", func(t *testing.T, s *standbyService) {
		for i := range 2 {
			callee := s.join(i, fmt.Sprint("i", i))
			var ofService, ofProcedure atomic.Int64
			_, err := callee.Subscribe("wamp.service.on_active", func(m *wamptest.Message) {
				ofService.Store(wholeNumber(m.Args[1].(map[string]any)["term"]))
			})
			must.Succeed(s.t, err)
			_, err = callee.Subscribe("wamp.registration.on_active", func(m *wamptest.Message) {
				ofProcedure.Store(wholeNumber(m.Args[2].(map[string]any)["term"]))
			})
			must.Succeed(s.t, err)
			for _, uri := range s.uris {
				_, err = callee.Register(uri, nil, func(m *wamptest.Message) {
					if term := wholeNumber(wamptest.Details(m)["_term"]); term != ofService.Load() || term != ofProcedure.Load() {
						t.Errorf("an INVOCATION of term %d came after the events of %d and %d, want the same term in all three", term, ofService.Load(), ofProcedure.Load())
					}
					time.AfterFunc(10*time.Millisecond, func() { callee.Yield(m, "") })
				})
				must.Succeed(s.t, err)
			}
		}
		time.Sleep(2 * time.Second)
		admin := s.c.Join(2)
		stop := s.startLoad(0, 0, 1)
		for range 10 {
			s.callMeta(admin, switchoverURI, nil)
			time.Sleep(50 * time.Millisecond)
		}
		stop()
	})
}

func TestDeletingAndRecreatingAServiceKeepsItsActiveInstance(t *testing.T) {
	const preferred = "invoke: first, failover: {exclusive: true, prefer: [b*], failbackAfter: 0s}"
	withStandbys(t, "first", "", majorityOfThree+routertest.Service("svc", preferred), func(_ *testing.T, s *standbyService) {
		s.start(0, "a")
		s.start(1, "b-1")
		time.Sleep(2 * time.Second)
		stop := s.startLoad(0, 2)
		procedures := routertest.Procedure("svc.a", preferred) + routertest.Procedure("svc.b", preferred)
		for _, documents := range []string{"", routertest.Service("svc", "invoke: first"), procedures, "", procedures, routertest.Service("svc", preferred)} {
			for replica := range 3 {
				s.c.Declare(routertest.OpenRealm+majorityOfThree+documents, replica)
				time.Sleep(100 * time.Millisecond)
			}
		}
		stop()
		s.expectCalledInOrder("b-1")
	})
}

func TestActiveInstanceStaysActiveWhenItReconnectsAfterARouterDrain(t *testing.T) {
	withService(t, "first", "", func(_ *testing.T, s *standbyService) {
		active := s.start(0, "a")
		s.start(1, "b")
		time.Sleep(2 * time.Second)
		stop := s.startLoad(0, 2)
		drained := s.c.Drain(0)
		active.End()
		time.Sleep(time.Second)
		s.start(1, "a")
		<-drained
		stop()
		s.expectCalledInOrder("a")
	})
}

func TestInstanceDrainedToZeroPercentHandsOverAndGetsNoMoreCalls(t *testing.T) {
	withService(t, "first", "hold: 1s", func(_ *testing.T, s *standbyService) {
		s.start(0, "a")
		standby := s.start(1, "b")
		time.Sleep(2 * time.Second)
		stop := s.startLoad(0, 2)
		s.c.Declare(routertest.OpenRealm + majorityOfThree + routertest.Service("svc", "hold: 1s, traffic: [{instances: a, percent: 0}]"))
		stop()
		standby.Kill()
		time.Sleep(time.Second)
		s.expectAnswer(2, wamp.ErrNoSuchProcedure)
		s.expectCalledInOrder("a", "b")
	})
}

func TestSwitchoverAndFailbackDoNotChooseAFrozenStandby(t *testing.T) {
	withService(t, "first", "failover: {prefer: [b], failbackAfter: 2s, unresponsiveAfter: 1m}", func(t *testing.T, s *standbyService) {
		active := s.start(0, "a")
		time.Sleep(2 * time.Second)
		_, frozen := s.startOnHost("10.0.2.1", 1, "b")
		frozen.Pause()
		if _, err := active.Call(switchoverURI, "svc.a"); wamptest.URI(err) != wamp.ErrNoAvailableCallee {
			t.Errorf("switchover to a silent standby: got error %v, want %v", err, wamp.ErrNoAvailableCallee)
		}
		time.Sleep(3 * time.Second)
		s.expectAnswer(2, "a")
		frozen.Resume()
		time.Sleep(time.Second)
		s.expectAnswer(2, "b")
	})
}

func TestCanceledSwitchoverLeavesTheActiveInstanceServing(t *testing.T) {
	withService(t, "first", "", func(t *testing.T, s *standbyService) {
		s.start(0, "a")
		s.start(1, "b")
		time.Sleep(2 * time.Second)
		s.c.Join(2).StartCall("svc.b", 8000)
		for _, cancel := range []func(*wamptest.Client, wamp.ID){
			func(admin *wamptest.Client, request wamp.ID) { admin.Cancel(request, nil) },
			func(admin *wamptest.Client, _ wamp.ID) { admin.Kill() },
		} {
			time.Sleep(100 * time.Millisecond)
			admin := s.c.Join(2)
			request, _ := admin.StartOptions(switchoverURI, nil, nil, "svc.a")
			time.Sleep(time.Second)
			cancel(admin, request)
			if took := s.expectAnswer(1, "a"); took > 200*time.Millisecond {
				t.Errorf("a call waited %v, want at most 200 ms", took)
			}
		}
		time.Sleep(8 * time.Second)
	})
}

func TestFailbackDelayGrowsWhenThePreferredInstanceKeepsCrashing(t *testing.T) {
	withService(t, "first", "failover: {prefer: [a], failbackAfter: 2s}", func(_ *testing.T, s *standbyService) {
		s.start(1, "b")
		time.Sleep(2 * time.Second)
		for _, wait := range []time.Duration{2, 2, 4, 8} {
			preferred := s.start(0, "a")
			time.Sleep(wait*time.Second - 500*time.Millisecond)
			s.expectAnswer(2, "b")
			time.Sleep(time.Second)
			s.expectAnswer(2, "a")
			preferred.Kill()
			time.Sleep(100 * time.Millisecond)
		}
	})
}

func TestActiveCalleeHasTheLargestTermAfterASplitHeals(t *testing.T) {
	withStandbys(t, "first", "failover: {}", routertest.AllSides, func(t *testing.T, s *standbyService) {
		active := s.start(0, "a")
		standby := s.start(1, "b")
		s.c.Split(1)
		time.Sleep(4 * time.Second)
		apart := s.callMeta(standby, "wamp.registration.get_active", nil)
		standby.Kill()
		s.c.Heal()
		s.c.Settle()
		time.Sleep(time.Second)
		healed := s.callMeta(active, "wamp.registration.get_active", nil)
		if apart["instance"] != "b" || healed["instance"] != "a" || wholeNumber(healed["term"]) <= wholeNumber(apart["term"]) {
			t.Errorf("get_active = %v after the split and %v during it, want instance a in a larger term than instance b", healed, apart)
		}
	})
}

func TestRouterInTheMinorityDisconnectsOnlyTheClientsItCannotServe(t *testing.T) {
	withService(t, "first", "", func(t *testing.T, s *standbyService) {
		callee := s.start(0, "a")
		caller := s.c.Join(0)
		bystander := s.c.Join(0)
		s.c.Split(0)
		time.Sleep(time.Second)
		if _, err := caller.Call("svc.a", 0); wamptest.URI(err) != wamp.ErrUnavailable {
			t.Errorf("call in the minority: got error %v, want %v", err, wamp.ErrUnavailable)
		}
		for _, client := range []*wamptest.Client{callee, caller} {
			if end := client.End(); end == nil || end.URI != wamp.CloseSystemShutdown {
				t.Errorf("the session ended with %v, want system_shutdown", end)
			}
		}
		time.Sleep(5 * time.Second)
		_, err := bystander.Call("wamp.session.count")
		must.Succeed(s.t, err)
	})
}
