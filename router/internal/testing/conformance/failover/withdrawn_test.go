package failover_test

import (
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/wampext"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/routertest"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

func TestDisconnectedCallerLearnsWhichCallsWereNotExecuted(t *testing.T) {
	t.Parallel()
	documents := routertest.OpenRealm + majorityOfThree +
		routertest.Procedure("jobs.held", "enforcement: Override, invoke: first, hold: 30s, idempotent: true") +
		routertest.Procedure("jobs.serial", "enforcement: Override, invoke: random, concurrency: 1") +
		routertest.Procedure("jobs.rotating", "enforcement: Override, invoke: roundrobin")
	callers := map[string]map[string]any{
		"the client announces that it retries calls":         {"authextra": map[string]any{"repeats_calls": true}},
		"the client does not announce that it retries calls": {"agent": "other"},
	}
	endings := map[string]func(*routertest.Cluster, *wamptest.Client){
		"the caller's router is in the minority of a split": func(c *routertest.Cluster, caller *wamptest.Client) {
			c.Split(0)
			time.Sleep(3 * time.Second)
			caller.StartCall("jobs.rotating")
		},
		"the session is killed by a client of the same router": func(c *routertest.Cluster, caller *wamptest.Client) {
			c.Join(0).StartCall("wamp.session.kill", uint64(caller.ID))
		},
		"the session is killed by a client of another router": func(c *routertest.Cluster, caller *wamptest.Client) {
			c.Join(1).StartCall("wamp.session.kill", uint64(caller.ID))
		},
	}
	for kind, hello := range callers {
		for ending, end := range endings {
			t.Run(kind+"/"+ending, func(t *testing.T) {
				routertest.Run(t, routertest.Config{Replicas: 3, Documents: documents}, func(t *testing.T, c *routertest.Cluster) {
					registerHanging(t, c.Join(0), "jobs.serial")
					registerHanging(t, c.Join(0), "jobs.rotating")
					crashing := c.Join(0)
					registerHanging(t, crashing, "jobs.held")
					caller := c.JoinWith(0, hello)
					running := caller.StartCall("jobs.serial")
					lost := caller.StartCall("jobs.held")
					time.Sleep(2 * time.Second)
					crashing.Kill()
					time.Sleep(time.Second)
					queued := caller.StartCall("jobs.serial")
					held := caller.StartCall("jobs.held")
					time.Sleep(time.Second)

					end(c, caller)
					caller.End()
					if isRefused(running) || isRefused(lost) {
						t.Error("a call that has reached a callee is marked as not executed")
					}
					inMinority := !strings.HasPrefix(ending, "the session is killed")
					retries := kind != "the client does not announce that it retries calls"
					for name, answer := range map[string]<-chan *wamptest.Message{"queued": queued, "held": held} {
						want := inMinority && (retries || name == "held") // a minority refuses the held calls of every client
						if got := isRefused(answer); got != want {
							t.Errorf("the %s call is marked as not executed: %t, want %t", name, got, want)
						}
					}
				})
			})
		}
	}
}

// A killed session gets no signal that would make a client package repeat its calls. Released packages repeat a call that is marked
// as not executed, that is open at wamp.close.drained, or whose ID is above x_last_request. The Go client also repeats the calls
// that are open at a second GOODBYE.
func TestKilledSessionIsNotToldThatItsCallsAreSafeToRetry(t *testing.T) {
	t.Parallel()
	documents := routertest.OpenRealm + routertest.Procedure("jobs.held", "enforcement: Override, invoke: first, hold: 30s")
	routertest.Run(t, routertest.Config{Replicas: 2, Documents: documents}, func(t *testing.T, c *routertest.Cluster) {
		killer := c.Join(1)
		for _, reason := range []string{wamp.CloseKilled, wamp.CloseSystemShutdown, wamp.CloseDrained, "com.logout"} {
			for _, procedure := range []string{"kill", "kill_by_authid", "kill_by_authrole", "kill_all"} {
				caller := c.JoinWith(0, map[string]any{"authextra": map[string]any{"repeats_calls": true}})
				held := caller.StartCall("jobs.held")
				time.Sleep(time.Second)
				args := map[string][]any{
					"kill": {uint64(caller.ID)}, "kill_by_authid": {caller.Welcome["authid"]}, "kill_by_authrole": {caller.Welcome["authrole"]},
				}
				if _, err := killer.CallWith("wamp.session."+procedure, args[procedure], map[string]any{"reason": reason}); err != nil {
					t.Fatal(err)
				}
				goodbye := caller.End()
				if refused := isRefused(held); refused || goodbye.URI == wamp.CloseDrained || !goodbye.Dict.Empty() {
					t.Errorf("%s with reason %s: refused = %t and GOODBYE = %s %q, want no refusal, no wamp.close.drained and no details", procedure, reason, refused, goodbye.URI, goodbye.Dict.Raw)
				}
			}
		}
	})
}

// The waiting calls of a killed or lost session reach no callee, although interrupting its running call frees the callee.
func TestWaitingCallsOfAKilledOrLostSessionReachNoCallee(t *testing.T) {
	t.Parallel()
	endings := map[string]func(*routertest.Cluster, *wamptest.Client){
		"killed": func(c *routertest.Cluster, caller *wamptest.Client) {
			c.Join(1).StartCall("wamp.session.kill", uint64(caller.ID))
		},
		"disconnected": func(_ *routertest.Cluster, caller *wamptest.Client) { caller.Kill() },
	}
	for _, fields := range []string{"invoke: first", "invoke: random", "invoke: roundrobin", "invoke: roundrobin, queue: {timeout: 1m}"} {
		documents := routertest.OpenRealm + routertest.Procedure("jobs.serial", "enforcement: Override, concurrency: 1, "+fields)
		for ending, end := range endings {
			for calleeAt := range 2 {
				routertest.Run(t, routertest.Config{Replicas: 2, Documents: documents}, func(t *testing.T, c *routertest.Cluster) {
					var invocations atomic.Int32
					if _, err := c.Join(calleeAt).Register("jobs.serial", nil, func(*wamptest.Message) { invocations.Add(1) }); err != nil {
						t.Fatal(err)
					}
					caller := c.JoinWith(0, map[string]any{"authextra": map[string]any{"repeats_calls": true}})
					for range 20 {
						caller.StartCall("jobs.serial")
					}
					time.Sleep(2 * time.Second)
					end(c, caller)
					time.Sleep(2 * time.Second)
					if got := invocations.Load(); got != 1 {
						t.Errorf("%s, %s, callee at router %d: %d invocations, want 1", fields, ending, calleeAt, got)
					}
				})
			}
		}
	}
}

// registerHanging registers a procedure whose calls are never answered.
func registerHanging(t *testing.T, callee *wamptest.Client, uri string) wamp.ID {
	t.Helper()
	id, err := callee.Register(uri, nil, func(*wamptest.Message) {})
	if err != nil {
		t.Fatal(err)
	}
	return id
}

// isRefused reports whether a call has failed with wamp.error.unavailable and is marked as not executed.
func isRefused(answer <-chan *wamptest.Message) bool {
	select {
	case m := <-answer:
		return m.URI == wamp.ErrUnavailable && m.Kwargs[wampext.NotExecutedKey] == true
	default:
		return false
	}
}
