package failover_test

import (
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/testing/must"
	"github.com/wamp-operator/wamp-operator/internal/testing/testrun"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/routertest"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// These tests cover sessions that share an instance name. A ghost is the old, silent session of an instance that has reconnected.
// The tests keep the default timeouts where they can, because unresponsiveAfter would end a silent session anyway. A paused host
// still acknowledges TCP, as a proxy does.

// expectOpen checks that the callee's session is open if want is true, and that it has ended otherwise.
func (s *standbyService) expectOpen(callee *wamptest.Client, want bool) {
	s.t.Helper()
	_, err := s.c.Join(2).Call("wamp.session.get", uint64(callee.ID))
	if open := err == nil; open != want {
		s.t.Errorf("the session is open: %t, want %t: %v", open, want, err)
	}
}

func TestCallsGoToTheNewSessionOfAnInstanceThatReconnectsWhileItsOldSessionIsFrozen(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	t.Parallel()
	for _, c := range []struct {
		invoke, fields string
		// ended reports that the router must end the ghost, because the ghost blocks the registrations of the new session.
		ended bool
	}{
		{"single", "", true},
		{"single", "failover: {returnWithin: 10s}", true},
		{"first", "", false},
		{"first", "failover: {returnWithin: 10s}", false},
		{"roundrobin", "", false},
	} {
		t.Run(c.invoke+" "+c.fields, func(t *testing.T) {
			withStandbys(t, c.invoke, c.fields, "", func(t *testing.T, s *standbyService) {
				old, host := s.startOnHost("10.0.2.1", 0, "a")
				twin := s.join(1, "a")
				if err := s.register(twin, "twin", "svc.b"); (err != nil) != (c.invoke == "single") {
					t.Errorf("REGISTER beside a responsive session of the same name returned error %v, want an error only with policy single", err)
				}
				time.Sleep(15 * time.Second)
				twin.Kill()
				s.expectAnswer(2, "a")

				host.Pause()
				began := time.Now()
				must.Succeed(s.t, s.register(s.join(1, "a"), "returned"))
				if took := time.Since(began); c.ended && took.Round(time.Second) != 10*time.Second {
					t.Errorf("registering took %v, want 10 s", took)
				}
				time.Sleep(2 * time.Second)
				s.expectAnswer(2, "returned")
				s.expectAnswer(2, "returned")
				time.Sleep(20 * time.Second)
				s.expectOpen(old, !c.ended)
			})
		})
	}
}

func TestFrozenSessionThatSharesItsInstanceNameGetsCallsAgainOnceItResumes(t *testing.T) {
	withStandbys(t, "roundrobin", "", "", func(t *testing.T, s *standbyService) {
		busy, host := s.startOnHost("10.0.2.1", 0, "a")
		// A procedure that the second process does not register causes no conflict, so it is no reason to end the busy session.
		_, err := busy.Register("own", nil, nil)
		must.Succeed(s.t, err)
		host.Pause()
		must.Succeed(s.t, s.register(s.join(1, "a"), "twin"))
		time.Sleep(20 * time.Second)
		s.expectAnswer(2, "twin")
		s.expectAnswer(2, "twin")

		host.Resume()
		time.Sleep(time.Second)
		stop := s.startLoad(0, 2)
		time.Sleep(time.Second)
		stop()
		if len(s.order) < 2 {
			t.Errorf("calls went only to %v, want both sessions", s.order)
		}
	})
}

func TestFrozenSessionStaysOpenWhenADifferentInstanceTriesToRegisterItsProcedure(t *testing.T) {
	withStandbys(t, "single", "", "", func(t *testing.T, s *standbyService) {
		silent, host := s.startOnHost("10.0.2.1", 0, "a")
		host.Pause()
		if s.register(s.join(1, "b"), "b") == nil {
			t.Error("another instance has registered")
		}
		time.Sleep(20 * time.Second)
		s.expectOpen(silent, true)
	})
}

func TestFrozenSessionStaysOpenIfItsInstanceReconnectsButSoonDisconnectsAgain(t *testing.T) {
	withStandbys(t, "single", "", "", func(_ *testing.T, s *standbyService) {
		silent, host := s.startOnHost("10.0.2.1", 0, "a")
		host.Pause()
		twin := s.join(1, "a")
		time.AfterFunc(3*time.Second, twin.Kill)
		_ = s.register(twin, "twin")
		time.Sleep(20 * time.Second)
		s.expectOpen(silent, true)
		must.Succeed(s.t, s.register(s.join(1, "a"), "returned"))
	})
}

func TestFrozenSessionWithAnOpenExclusiveCallIsClosedAfterItsInstanceReconnects(t *testing.T) {
	withStandbys(t, "first", "idempotent: true, failover: {exclusive: true, finishWithin: 1m}", majorityOfThree, func(_ *testing.T, s *standbyService) {
		old, host := s.startOnHost("10.0.2.1", 0, "a")
		s.expectAnswer(2, "a")
		host.Pause()
		s.c.Join(2).StartCall("svc.a", 0)
		must.Succeed(s.t, s.register(s.join(1, "a"), "returned"))
		time.Sleep(9 * time.Second)
		s.expectOpen(old, true)
		time.Sleep(2 * time.Second)
		s.expectOpen(old, false)
		s.expectAnswer(2, "returned")
	})
}

func TestReconnectedInstanceCannotReplaceItsFrozenSessionBeforeTheUnresponsiveTimeout(t *testing.T) {
	withService(t, "single", "failover: {unresponsiveAfter: 60s}", func(t *testing.T, s *standbyService) {
		old, host := s.startOnHost("10.0.2.1", 0, "a")
		host.Pause()
		if s.register(s.join(1, "a"), "returned") == nil {
			t.Error("the instance has registered beside its silent session")
		}
		time.Sleep(20 * time.Second)
		s.expectOpen(old, true)
	})
}

func TestFrozenSessionOfAReconnectedInstanceIsClosedOnlyAfterItsLeaseExpires(t *testing.T) {
	t.Parallel()
	for _, invoke := range []string{"single", "first"} {
		t.Run(invoke, func(t *testing.T) {
			leased := routertest.Procedure("job", "invoke: "+invoke+", failover: {leaseDuration: 30s}")
			withStandbys(t, "roundrobin", "", leased, func(t *testing.T, s *standbyService) {
				holder, host := s.startOnHost("10.0.2.1", 0, "a")
				options := map[string]any{"invoke": invoke}
				_, err := holder.Register("job", options, nil)
				must.Succeed(s.t, err)
				time.Sleep(time.Second)
				_, err = holder.Call("wamp.service.lease", "job")
				must.Succeed(s.t, err)
				host.Pause()
				paused := time.Now()
				twin := s.join(1, "a")
				_, _ = twin.Register("job", options, nil) // The error is ignored, because the policy single refuses this request.
				time.Sleep(25*time.Second - time.Since(paused))
				s.expectOpen(holder, true)
				if unreachable := s.c.Metrics(0).Sum("callees_unreachable_total"); unreachable != 0 {
					t.Error("the holder counts as unreachable")
				}
				time.Sleep(10 * time.Second)
				s.expectOpen(holder, false)
			})
		})
	}
}

func TestFrozenSessionOfAReconnectedInstanceStaysUnreachableAfterAServiceEdit(t *testing.T) {
	t.Parallel()
	const failover = "failover: {unresponsiveAfter: 1m}"
	service := serviceWith("svc", svcPrefixEntry, failover)
	procedure := routertest.Procedure("svc.a", "invoke: first, "+failover)
	for name, edit := range map[string]struct{ from, to string }{
		"the service is unchanged": {service, service},
		"the service is created":   {procedure, service},
		"the service is renamed":   {service, serviceWith("next", svcPrefixEntry, failover)},
		"the service is deleted":   {service, procedure},
	} {
		t.Run(name, func(t *testing.T) {
			withStandbys(t, "first", "", edit.from, func(_ *testing.T, s *standbyService) {
				active := s.start(2, "a")
				_, host := s.startOnHost("10.0.2.1", 0, "b")
				host.Pause()
				must.Succeed(s.t, s.register(s.join(1, "b"), "returned"))
				time.Sleep(2 * time.Second)
				s.c.Declare(routertest.OpenRealm + edit.to)
				time.Sleep(time.Second)
				active.Kill()
				time.Sleep(100 * time.Millisecond)
				s.expectAnswer(2, "returned")
			})
		})
	}
}

func TestRegistrationsWaitingToReplaceAFrozenSessionDoNotBlockOtherRealms(t *testing.T) {
	otherRealm := "---" + strings.ReplaceAll(routertest.OpenRealm, routertest.Realm, "other")
	withStandbys(t, "single", "", otherRealm, func(t *testing.T, s *standbyService) {
		_, host := s.startOnHost("10.0.2.1", 0, "a")
		host.Pause()
		twin := s.join(1, "a")
		other, err := wamptest.Enter(t, s.c.Dial(1, wamp.MessagePack), wamptest.Hello("other", wamp.MessagePack), nil)
		must.Succeed(s.t, err)
		for _, requests := range []int{10, 5000} { // 5000 exceeds the 4096 requests that a router handles at a time.
			for range requests {
				twin.StartRegister("svc.a", nil, nil)
			}
			time.Sleep(1500 * time.Millisecond)
			began := time.Now()
			_, err = other.Register("own"+strconv.Itoa(requests), nil, nil)
			must.Succeed(s.t, err)
			if took := time.Since(began); took > 100*time.Millisecond {
				t.Errorf("beside %d waiting requests, registering took %v, want at most 100 ms", requests, took)
			}
		}
	})
}
