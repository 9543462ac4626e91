package operations_test

import (
	"context"
	"strings"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/view"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/routertest"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
)

func (s *shop) expectCalleeNotices(pattern string) {
	s.t.Helper()
	s.expect("notices", describeAll(view.MergeProblems(askAll[view.Problems](s, "/v1/problems")).Notices), pattern)
}

// register joins as a named instance, and registers uri with the given policy.
func (s *shop) register(router int, name, uri, invoke string, handle func(*wamptest.Message)) (*wamptest.Client, error) {
	callee := s.JoinWith(router, map[string]any{"authextra": map[string]any{"instance": name}})
	_, err := callee.Register(uri, map[string]any{"invoke": invoke}, handle)
	return callee, err
}

// mustRegister is like register, but fails the test if the router refuses.
func (s *shop) mustRegister(router int, name, uri, invoke string, handle func(*wamptest.Message)) {
	s.t.Helper()
	if _, err := s.register(router, name, uri, invoke, handle); err != nil {
		s.t.Fatal(err)
	}
}

// freezes returns a handler that blocks its client, which then answers no ping, and a function that ends that.
func freezes(t *testing.T) (handle func(*wamptest.Message), thaw func()) {
	frozen, thaw := context.WithCancel(t.Context())
	return func(*wamptest.Message) { <-frozen.Done() }, thaw
}

func TestFrozenCalleeWithoutAStandbyIsAProblem(t *testing.T) {
	runShop(t, routertest.Config{Replicas: 2}, "", func(s *shop) {
		s.Declare(routertest.OpenRealm + routertest.Procedure("stock.get", "invoke: first, standbys: 0, timeout: 30s"))
		handle, thaw := freezes(s.t)
		s.mustRegister(0, "one", "stock.get", "first", handle)
		callFor(s.caller, "stock.get", 14*time.Second)
		s.expectProblems(`CalleeFrozen: stock.get in realm1: a callee is frozen\. "one" at \S+0 left 140 calls and a ping unanswered: .*failover.unresponsiveAfter.*`)
		thaw()
		time.Sleep(2 * time.Second)
		s.expectProblems("")
	})
}

func TestFrozenWorkersAreNamedButNotThoseWithLongCalls(t *testing.T) {
	runShop(t, routertest.Config{Replicas: 2}, "", func(s *shop) {
		s.Declare(routertest.OpenRealm + routertest.Procedure("stock.get", "invoke: roundrobin"))
		handle, _ := freezes(s.t)
		s.mustRegister(0, "a", "stock.get", "roundrobin", handle)
		s.mustRegister(1, `<b> "x"`, "stock.get", "roundrobin", handle)
		s.mustRegister(1, "busy", "stock.get", "roundrobin", func(*wamptest.Message) {})
		s.mustRegister(0, "device", "device.read", "single", handle)
		s.caller.StartCall("device.read")
		callFor(s.caller, "stock.get", 600*time.Millisecond)
		time.Sleep(25 * time.Second)
		s.expectProblems(`CalleeFrozen: Realm realm1: .* "device" at \S+0 left 1 call .* a WampProcedure .*\n` +
			`CalleeFrozen: .*\. "a" at \S+0 left 2 calls .*\nCalleeFrozen: .*\. "<b> \\"x\\"" at \S+1 left 2 calls .*`)
		s.expectCalleeNotices("")
	})
}

func TestRefusedCalleeIsAProblemWhileItIsMissed(t *testing.T) {
	runShop(t, routertest.Config{Replicas: 2}, "", func(s *shop) {
		s.Declare(routertest.OpenRealm + routertest.Procedure("stock.get", "invoke: first, enforcement: Require, standbys: 0"))
		plain, err := s.register(0, "plain", "stock.get", "single", nil)
		if err == nil {
			s.t.Fatal("the registration succeeded, want a refusal")
		}
		const refusal = `CalleeRefused: stock.get in realm1: .* for "plain": .* register with invoke "first", or declare enforcement: Override.*`
		time.Sleep(2 * view.ProblemShownFor)
		s.expectProblems(`NoCallee: .*\n` + refusal)
		s.expectCalleeNotices("")

		s.mustRegister(1, "good", "stock.get", "first", nil)
		time.Sleep(2 * time.Second)
		s.expectProblems("")
		s.expectCalleeNotices(refusal)

		if _, err := plain.Register("stock.get", map[string]any{"invoke": "first"}, nil); err != nil {
			s.t.Fatal(err)
		}
		s.expectCalleeNotices("")
	})
}

func TestRefusedInstanceThatExitsIsNamedForAMinute(t *testing.T) {
	runShop(t, routertest.Config{}, "", func(s *shop) {
		s.Declare(strings.Replace(routertest.OpenRealm, "[call, register,", "[call,", 1) + routertest.Service("orders", ""))
		one, err := s.register(0, "one", "orders.get", "first", nil)
		if err == nil {
			s.t.Fatal("the registration succeeded, want a refusal")
		}
		one.Kill()
		time.Sleep(10 * time.Second)
		s.expectProblems(`NoCallee: .*\nCalleeRefused: Service orders in realm1: .* orders.get for "one": the role "all" may not register .*`)
		time.Sleep(view.ProblemShownFor)
		s.expectProblems(`NoCallee: [^\n]*`)
	})
}

// With the policy single, a standby is refused for as long as the active callee is registered.
func TestStandbyOfSingleIsNotReportedAsRefused(t *testing.T) {
	for name, declaration := range map[string]string{
		"WampService":   routertest.Service("orders", "invoke: single"),
		"WampProcedure": routertest.Procedure("orders.get", "invoke: single"),
	} {
		t.Run(name, func(t *testing.T) {
			runShop(t, routertest.Config{Replicas: 2}, "invoke: single", func(s *shop) {
				s.Declare(routertest.OpenRealm + declaration)
				s.mustRegister(0, "one", "orders.get", "single", nil)
				if _, err := s.register(1, "two", "orders.get", "single", nil); err == nil {
					s.t.Fatal("the second registration succeeded, want a refusal")
				}
				time.Sleep(2 * time.Second)
				s.expectProblems("")
				s.expectCalleeNotices("")
			})
		})
	}
}
