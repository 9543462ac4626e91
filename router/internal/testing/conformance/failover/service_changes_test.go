package failover_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/testing/must"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/routertest"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

func TestUnregisteringOneProcedureOfTheActiveInstancePublishesNoOnActiveEvent(t *testing.T) {
	withService(t, "first", "", func(t *testing.T, s *standbyService) {
		active := s.start(0, "a")
		s.start(1, "b")
		time.Sleep(2 * time.Second)
		for replica := range 3 {
			_, err := s.c.Join(replica).Subscribe("wamp.service.on_active", func(m *wamptest.Message) {
				t.Errorf("replica %d published wamp.service.on_active with %v, want no event", replica, m.Args)
			})
			must.Succeed(s.t, err)
		}
		registration, err := active.Register("svc.extra", map[string]any{"invoke": "first"}, func(*wamptest.Message) {})
		must.Succeed(s.t, err)
		time.Sleep(time.Second)
		must.Succeed(s.t, active.Unregister(registration))
		time.Sleep(time.Second)
		s.expectAnswer(2, "a")
	})
}

func TestSwitchoverAlsoMovesTheCalleesOtherServicesOnlyIfItTargetsAnUndeclaredProcedure(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		name, asked string
		// incomplete makes the standby lack a procedure of the service svc.
		incomplete bool
		refusal    string
		// active names the instances that answer svc.a, other.a and plain afterwards. moved is the list of procedures in the
		// switchover's result.
		active, moved string
	}{
		{name: "a switchover of a service moves only that service", asked: "svc.a", active: "baa", moved: "[svc.a]"},
		{
			name:  "a switchover of a service is refused if the standby lacks a procedure",
			asked: "svc.a", incomplete: true, refusal: wamp.ErrNoAvailableCallee, active: "aaa",
		},
		{name: "a switchover of an undeclared procedure also moves the callee's services", asked: "plain", active: "bbb", moved: "[other.a plain svc.a]"},
		{
			name:  "a switchover of an undeclared procedure skips a service that the standby cannot serve",
			asked: "plain", incomplete: true, active: "abb", moved: "[other.a plain]",
		},
	} {
		t.Run(c.name, func(t *testing.T) {
			documents := majorityOfThree + routertest.Service("svc", "invoke: first") + routertest.Service("other", "invoke: first")
			withStandbys(t, "first", "", documents, func(t *testing.T, s *standbyService) {
				s.uris = []string{"svc.a", "other.a", "plain"}
				active := s.start(0, "a")
				if c.incomplete {
					must.Succeed(s.t, s.register(active, "a", "svc.extra"))
				}
				s.start(1, "b")
				time.Sleep(2 * time.Second)
				admin := s.c.Join(2)
				result, err := admin.Call(switchoverURI, c.asked)
				if c.refusal == "" {
					must.Succeed(s.t, err)
					if moved := fmt.Sprint(result.Args[0].(map[string]any)["procedures"]); moved != c.moved {
						t.Errorf("the result lists %s, want %s", moved, c.moved)
					}
				} else if wamptest.URI(err) != c.refusal {
					t.Errorf("switchover: got error %v, want %q", err, c.refusal)
				}
				time.Sleep(time.Second)
				answered := ""
				for _, uri := range s.uris {
					result, err := admin.Call(uri, 0)
					must.Succeed(s.t, err)
					answered += result.Args[0].(string)
				}
				if answered != c.active {
					t.Errorf("%v were answered by %s, want %s", s.uris, answered, c.active)
				}
			})
		})
	}
}

func TestStandbyWithAllProceduresTakesOverInsteadOfAnOlderOneThatLacksSome(t *testing.T) {
	t.Parallel()
	for _, fault := range []string{"callee killed", "router killed", "callee killed after the older standby has registered all procedures"} {
		t.Run(fault, func(t *testing.T) {
			withService(t, "first", "", func(_ *testing.T, s *standbyService) {
				active := s.start(0, "a")
				older := s.join(1, "older")
				must.Succeed(s.t, s.register(older, "older", "svc.a"))
				s.start(2, "younger")
				time.Sleep(2 * time.Second)
				want := "younger"
				switch fault {
				case "callee killed":
					active.Kill()
				case "router killed":
					s.c.Kill(0)
				default:
					must.Succeed(s.t, s.register(older, "older", "svc.b"))
					time.Sleep(time.Second)
					active.Kill()
					want = "older"
				}
				time.Sleep(3 * time.Second)
				s.expectAnswer(1, want)
				s.expectAnswer(2, want)
			})
		})
	}
}

func TestNoSuchProcedureErrorExplainsWhyNoInstanceGetsTheCall(t *testing.T) {
	withService(t, "first", "hold: 1s", func(t *testing.T, s *standbyService) {
		must.Succeed(s.t, s.register(s.join(0, "a"), "a", "svc.b", "svc.d"))
		s.start(1, "b")
		fails := func(uri, want string) {
			t.Helper()
			for replica := range 3 {
				if _, err := s.c.Join(replica).Call(uri, 0); wamptest.URI(err) != wamp.ErrNoSuchProcedure || !strings.Contains(err.Error(), want) {
					t.Errorf("%s at replica %d: %v, want %q", uri, replica, err, want)
				}
			}
		}
		fails("svc.a", `has not registered "svc.a", and standbys get no calls`)
		fails("svc.c", `no callee has registered "svc.c"`)

		const drained = `hold: 1s, traffic: [{instances: "*", percent: 0}]`
		s.c.Declare(routertest.OpenRealm + majorityOfThree + routertest.Service("svc", drained))
		time.Sleep(time.Second)
		fails("svc.b", "is drained")
		s.c.Declare(routertest.OpenRealm + majorityOfThree + routertest.Procedure("svc.b", "invoke: first, "+drained))
		time.Sleep(time.Second)
		fails("svc.b", "is drained")
	})
}

func TestWampProcedureOverridesItsServicesTimeoutButSharesItsActiveInstance(t *testing.T) {
	documents := majorityOfThree + routertest.Service("svc", "timeout: 10s") + routertest.Procedure("svc.a", "invoke: first, timeout: 1s")
	withStandbys(t, "first", "", documents, func(t *testing.T, s *standbyService) {
		a := s.join(0, "a")
		must.Succeed(s.t, s.register(a, "a", "svc.b"))
		s.start(1, "b") // Instance b is the first to register svc.a.
		must.Succeed(s.t, s.register(a, "a", "svc.a"))
		time.Sleep(2 * time.Second)
		caller := s.c.Join(2)
		if _, err := caller.Call("svc.a", 2000); wamptest.URI(err) != wamp.ErrTimeout {
			t.Errorf("a call of 2 s with a timeout of 1 s: got error %v, want %v", err, wamp.ErrTimeout)
		}
		_, err := caller.Call("svc.b", 2000)
		must.Succeed(s.t, err)
		s.callMeta(caller, switchoverURI, nil)
		s.startLoad(0, 2)()
		s.expectCalledInOrder("a", "b")
		if len(s.terms) != 2 {
			t.Errorf("two activations had the terms %v, want two terms", s.terms)
		}
	})
}
