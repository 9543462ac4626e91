package failover_test

import (
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/testing/must"
	"github.com/wamp-operator/wamp-operator/internal/testing/testrun"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/routertest"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
)

// These tests check how an active instance ends its calls and its job.

func TestCallsCarryTheSameTermAsTheLeaseOfTheJob(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	t.Parallel()
	eachPartitionPolicy(t, func(t *testing.T, cluster string) {
		for _, invoke := range []string{"single", "first", "last"} {
			t.Run(invoke, func(t *testing.T) {
				withFenced(t, invoke, cluster+routertest.Service("svc", "invoke: "+invoke), func(_ *testing.T, f *fenced) {
					job := f.start(0, "a").runJob("svc.a", 0)
					time.Sleep(2 * time.Second)
					job.expectTerm(f.expectServedBy("a", "svc.a", "svc.b"))
				})
			})
		}
	})
}

// After a fault, the successor starts its job only when the old lease has expired, also with partitionPolicy: AllSides. The fence
// fails the test if the two jobs overlap.
func TestSuccessorWaitsForTheLeaseWithTheDefaultPartitionPolicy(t *testing.T) {
	t.Parallel()
	for name, fault := range map[string]func(*fenced, *instance){
		"the active instance's router freezes for 1.5 s": func(f *fenced, _ *instance) {
			f.c.Pause(0)
			time.Sleep(1500 * time.Millisecond)
			f.c.Resume(0)
		},
		"router killed":      func(f *fenced, _ *instance) { f.c.Kill(0) },
		"router powered off": func(f *fenced, _ *instance) { f.c.PowerOff(0) },
		"callee killed":      func(_ *fenced, active *instance) { active.Kill() },
		"callee frozen":      func(f *fenced, active *instance) { f.hostOf(active.name).Pause() },
	} {
		t.Run(name, func(t *testing.T) {
			withFenced(t, "first", routertest.Service("svc", ""), func(t *testing.T, f *fenced) {
				active := f.start(0, "a")
				jobs := map[string]*job{"a": active.runJob("svc.a", 0), "b": f.start(1, "b").runJob("svc.a", 0)}
				time.Sleep(3 * time.Second)
				jobs["a"].expectTerm(f.expectServedBy("a", "svc.a"))
				fault(f, active)
				time.Sleep(10 * time.Second)
				answer := f.startCall("svc.a", 0).await()
				if answer.err != nil {
					t.Fatal(answer.err)
				}
				jobs[answer.instance].expectTerm(answer.term)
			})
		})
	}
}

// A handler may call its own service while its instance stops. The active instance stops as docs/releasing.md says: it unregisters,
// and then finishes its open calls.
func TestStoppingInstanceMayCallItsOwnService(t *testing.T) {
	t.Parallel()
	eachPartitionPolicy(t, func(t *testing.T, cluster string) {
		withStandbys(t, "first", "", cluster+routertest.Service("svc", ""), func(t *testing.T, s *standbyService) {
			active := s.join(0, "a")
			price, err := active.Register("svc.b", nil, func(m *wamptest.Message) { active.Yield(m, "a") })
			must.Succeed(s.t, err)
			order, err := active.Register("svc.a", nil, func(m *wamptest.Message) {
				time.AfterFunc(1500*time.Millisecond, func() {
					_, err := active.Call("svc.b", 0)
					active.Yield(m, wamptest.URI(err))
				})
			})
			must.Succeed(s.t, err)
			s.start(1, "b")
			time.Sleep(2 * time.Second)

			caller := s.c.Join(2)
			open := caller.StartCall("svc.a")
			time.Sleep(100 * time.Millisecond)
			began := time.Now()
			must.Succeed(s.t, active.Unregister(order))
			must.Succeed(s.t, active.Unregister(price))
			other := caller.StartCall("svc.b", 0)
			result, err := caller.Await(open)
			must.Succeed(s.t, err)
			if result.Args[0] != "" {
				t.Errorf("the call of the handler failed: %v", result.Args[0])
			}
			_, err = caller.Await(other)
			must.Succeed(s.t, err)
			if took := time.Since(began); took > 2*time.Second {
				t.Errorf("callers waited %v for a call of 1.5 s, want at most 2 s", took)
			}
			s.expectAnswer(2, "b")
		})
	})
}

// A handler may call a procedure that its own instance has unregistered. The active instance keeps svc.b and unregisters svc.a, so
// only the standby can answer a nested call of svc.a.
func TestHandlerMayCallAProcedureThatItsInstanceHasUnregistered(t *testing.T) {
	t.Parallel()
	for name, procedures := range map[string]string{"the service has a prefix": svcPrefixEntry, "the service lists its procedures": "{uri: svc.a}, {uri: svc.b}"} {
		for nested, overlaps := range map[string]bool{"svc.a": true, "svc.b": false} {
			t.Run(name+"/"+nested, func(t *testing.T) {
				withStandbys(t, "first", "", serviceOf("svc", procedures), func(t *testing.T, s *standbyService) {
					active := s.start(0, "a")
					s.start(1, "b")
					time.Sleep(2 * time.Second)
					wait := s.callRepeatedly(time.Second, time.Second, "svc.b", 1500, nested)
					time.Sleep(100 * time.Millisecond)
					must.Succeed(s.t, active.Unregister(s.registrationID(active)))
					if took := wait(); took > 2*time.Second {
						t.Errorf("a call of 1.5 s took %v, want at most 2 s", took)
					}
					s.expectAnswer(2, "b")
					if !overlaps {
						s.expectCalledInOrder("a", "b")
					}
				})
			})
		}
	}
}

// A nested call does not stall when two services swap their names. The swap happens while a handler of one service is about to call
// the other service, which has no active instance yet.
func TestNestedCallSucceedsWhileTwoServicesSwapNames(t *testing.T) {
	documents := func(a, b string) string { return serviceOf(a, "{uri: svc.a}") + serviceOf(b, "{uri: svc.b}") }
	withStandbys(t, "first", "", documents("red", "green"), func(t *testing.T, s *standbyService) {
		active := s.join(0, "a")
		must.Succeed(s.t, s.register(active, "a", "svc.a"))
		time.Sleep(2 * time.Second)
		wait := s.callRepeatedly(time.Second, time.Second, "svc.a", 1500, "svc.b")
		time.Sleep(100 * time.Millisecond)
		s.c.Declare(routertest.OpenRealm + documents("green", "red"))
		must.Succeed(s.t, s.register(active, "a", "svc.b"))
		if took := wait(); took > 2*time.Second {
			t.Errorf("a call of 1.5 s took %v, want at most 2 s", took)
		}
		s.expectAnswer(2, "a")
		s.expectCalledInOrder("a")
	})
}

// A stopping router lets a job finish, even if the job needs more than half of the drainTimeout of 20 s.
func TestStoppingRouterLetsTheJobOfAConnectedInstanceFinish(t *testing.T) {
	documents := majorityOfThree + routertest.Service("svc", "failover: {finishWithin: 60s}")
	withFenced(t, "first", documents, func(t *testing.T, f *fenced) {
		old := f.start(0, "a").runJob("svc.a", 12*time.Second)
		next := f.start(1, "b").runJob("svc.a", 0)
		time.Sleep(2 * time.Second)
		<-f.c.Drain(0)
		if state := old.state(); state.finished != 1 || state.cutOff > 0 {
			t.Errorf("the job is %+v, want it finished", state)
		}
		time.Sleep(7 * time.Second)
		next.expectTerm(f.expectServedBy("b", "svc.a"))
	})
}

func TestCalleeThatLosesItsPermissionCannotRenewItsLease(t *testing.T) {
	t.Parallel()
	eachPartitionPolicy(t, func(t *testing.T, cluster string) {
		withFenced(t, "first", cluster, func(t *testing.T, f *fenced) {
			service := cluster + routertest.Service("svc", "")
			f.c.Declare(rolesRealm(mayRegisterAll) + service)
			revoked := f.logIn(0, "owner", "revoked")
			revoked.register("svc.a", "svc.b")
			old := revoked.runJob("svc.a", time.Hour)
			next := f.start(1, "b").runJob("svc.a", 0)
			time.Sleep(3 * time.Second)
			old.expectTerm(f.expectServedBy("revoked", "svc.a"))

			f.c.Declare(rolesRealm("") + service)
			began := time.Now()
			time.Sleep(100 * time.Millisecond)
			term := f.expectServedBy("b", "svc.a")
			if took := time.Since(began); took > 6*time.Second {
				t.Errorf("the standby answered %v after the revocation, with a lease of 5 s", took)
			}
			if late := old.state().renewed.Sub(began); late > 0 {
				t.Errorf("the lease was renewed %v after the revocation", late)
			}
			time.Sleep(100 * time.Millisecond)
			next.expectTerm(term)
		})
	})
}

// A busy session is not ended because another session has the same instance name. Two processes of one pod share a name, and one of
// them answers no ping while its handler blocks.
func TestFrozenSessionStaysOpenWhenAnotherSessionUsesTheSameInstanceName(t *testing.T) {
	t.Parallel()
	for name, documents := range map[string]string{
		"undeclared procedures":   "",
		"a round-robin service":   routertest.Service("svc", "invoke: roundrobin"),
		"a service with standbys": routertest.Service("svc", "invoke: first"),
	} {
		t.Run(name, func(t *testing.T) {
			withStandbys(t, "roundrobin", "", documents, func(t *testing.T, s *standbyService) {
				busy, host := s.startOnHost("10.0.2.1", 0, "pod")
				time.Sleep(2 * time.Second)
				caller := s.c.Join(2)
				open := caller.StartCall("svc.a", 1000)
				time.Sleep(500 * time.Millisecond)
				host.Pause()
				s.start(1, "pod")
				time.Sleep(6 * time.Second)
				host.Resume()
				_, err := caller.Await(open)
				if err != nil {
					t.Errorf("the call of the busy worker: unexpected error: %v", err)
				}
				_, err = busy.Call("wamp.session.count")
				if err != nil {
					t.Errorf("the session of the busy worker: unexpected error: %v", err)
				}
			})
		})
	}
}
