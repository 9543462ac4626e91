package failover_test

import (
	"fmt"
	"maps"
	"sync/atomic"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/testing/must"
	"github.com/wamp-operator/wamp-operator/internal/wampext"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/conformance/suite"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/memnet"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/routertest"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// This file and those named giveway_*_test.go cover the table of "Frozen callees" in docs/policies.md.

const (
	// skippedWithin is the latest time after a freeze at which a pool skips the worker.
	skippedWithin = 3500 * time.Millisecond
	// givesWayAfter and givesWayWithin enclose the time after a fault at which a callee gives way.
	givesWayAfter  = 10 * time.Second
	givesWayWithin = 12 * time.Second
	// holdCall is the argument of a call that a hostedCallee leaves to the test.
	holdCall = "hold"
)

// hostedCallee is a plain callee of suite.URI on a host of its own. It answers with its name.
type hostedCallee struct {
	*wamptest.Client
	host       *memnet.Host
	cluster    *routertest.Cluster
	name       string
	held       chan *wamptest.Message // the invocations with the argument holdCall
	interrupts atomic.Int32
}

var calleeHosts atomic.Uint32

// joinHosted connects a callee by WebSocket (ws) or RawSocket (tcp). Routers cannot ping it on RawSocket.
func joinHosted(t *testing.T, c *routertest.Cluster, replica int, scheme, name string) *hostedCallee {
	t.Helper()
	number := calleeHosts.Add(1)
	host := c.ClientHost(fmt.Sprintf("10.1.%d.%d", byte(number>>8), byte(number)))
	host.ShowAcknowledgements()
	conn := c.DialFrom(host, scheme+"://"+c.Address(replica)+"/ws", wamp.JSON)
	client := must.Value(wamptest.Enter(t, conn, wamptest.Hello(routertest.Realm, wamp.JSON), nil))
	callee := &hostedCallee{Client: client, host: host, cluster: c, name: name, held: make(chan *wamptest.Message, 16)}
	client.On(wamp.Interrupt, func(*wamptest.Message) { callee.interrupts.Add(1) })
	return callee
}

// startHosted returns a callee on WebSocket that has registered with the given policy.
func startHosted(t *testing.T, c *routertest.Cluster, replica int, name, invoke string) *hostedCallee {
	t.Helper()
	callee := joinHosted(t, c, replica, "ws", name)
	must.Succeed(t, callee.register(invoke))
	return callee
}

// register asks once, and waits for as long as the answer takes.
func (h *hostedCallee) register(invoke string) error {
	reply := h.StartRegister(suite.URI, map[string]any{"invoke": invoke, "disclose_caller": true}, func(m *wamptest.Message) {
		if len(m.Args) > 0 && m.Args[0] == holdCall {
			h.held <- m
			return
		}
		h.Yield(m, h.name)
	})
	for waited := time.Duration(0); len(reply) == 0 && waited < 2*time.Minute; waited += 10 * time.Millisecond {
		time.Sleep(10 * time.Millisecond)
	}
	_, err := h.Await(reply)
	return err
}

// freeze stops the callee until thaw. Its host keeps acknowledging.
func (h *hostedCallee) freeze() { h.host.Pause() }

func (h *hostedCallee) thaw() { h.host.Resume() }

// loseHost cuts the callee's host off from all routers, until Cluster.Heal.
func (h *hostedCallee) loseHost() {
	for replica := range h.cluster.Size() {
		h.cluster.Net.Split([]string{h.host.IP()}, []string{h.cluster.IP(replica)})
	}
}

// withPolicies runs a test on three routers for each policy, without a declaration and with one that has only uri and invoke.
func withPolicies(t *testing.T, policies []string, test func(t *testing.T, c *routertest.Cluster, invoke string)) {
	for _, invoke := range policies {
		run := func(t *testing.T, c *routertest.Cluster) { test(t, c, invoke) }
		t.Run("undeclared "+invoke, func(t *testing.T) {
			t.Parallel()
			routertest.Run(t, routertest.Config{Replicas: 3}, run)
		})
		withFields(t, "invoke: "+invoke, run)
	}
}

// withFields runs a test on three routers whose WampProcedure has the given fields and no others.
func withFields(t *testing.T, fields string, test func(*testing.T, *routertest.Cluster)) {
	t.Run(fields, func(t *testing.T) {
		t.Parallel()
		routertest.Run(t, routertest.Config{Replicas: 3, Documents: routertest.OpenRealm + routertest.Procedure(suite.URI, fields)}, test)
	})
}

// wantAnswersFrom makes 36 calls, spread over all routers. Exactly the given callees must answer, each call at once.
func wantAnswersFrom(t *testing.T, c *routertest.Cluster, callees ...string) {
	t.Helper()
	var replies []<-chan *wamptest.Message
	for replica := range c.Size() {
		caller := c.Join(replica)
		for range 12 {
			replies = append(replies, caller.StartCall(suite.URI))
		}
	}
	time.Sleep(100 * time.Millisecond)
	got, want := map[any]bool{}, map[any]bool{}
	for _, reply := range replies {
		got[outcomeNow(reply)] = true
	}
	for _, callee := range callees {
		want[callee] = true
	}
	if !maps.Equal(got, want) {
		t.Fatalf("the calls were answered by %v, want %v", got, callees)
	}
}

// outcomeNow returns the first argument of a call's result, the URI of its error, or "open".
func outcomeNow(reply <-chan *wamptest.Message) any {
	select {
	case m := <-reply:
		if m.Type == wamp.Error {
			return m.URI
		}
		return m.Args[0]
	default:
		return "open"
	}
}

func wantOutcomeNow(t *testing.T, reply <-chan *wamptest.Message, want string) {
	t.Helper()
	if got := outcomeNow(reply); got != want {
		t.Fatalf("the outcome of the call is %v, want %s", got, want)
	}
}

// The worker freezes at each router in turn, so that its router, the caller's and the owner take all positions.
func TestPoolSkipsAFrozenWorkerUntilItAnswers(t *testing.T) {
	t.Parallel()
	withPolicies(t, []string{"roundrobin", "random"}, func(t *testing.T, c *routertest.Cluster, invoke string) {
		for replica := range c.Size() {
			frozen := startHosted(t, c, replica, "frozen", invoke)
			healthy := startHosted(t, c, replica+1, "healthy", invoke)
			frozen.freeze()
			time.Sleep(skippedWithin)
			wantAnswersFrom(t, c, "healthy")
			time.Sleep(givesWayWithin)
			wantAnswersFrom(t, c, "healthy")

			frozen.thaw()
			time.Sleep(500 * time.Millisecond)
			wantAnswersFrom(t, c, "frozen", "healthy")
			frozen.Kill()
			healthy.Kill()
			time.Sleep(100 * time.Millisecond)
		}
	})
}

func TestEverySelectionSkipsAFrozenWorker(t *testing.T) {
	t.Parallel()
	for _, fields := range []string{
		"rotation: Replica", "selection: {by: LocalFirst}", "selection: {by: LeastBusy}", "selection: {by: Key}",
		"concurrency: 1", "failover: {unresponsiveAfter: 1h}",
	} {
		withFields(t, "invoke: roundrobin, "+fields, func(t *testing.T, c *routertest.Cluster) {
			frozen := startHosted(t, c, 0, "frozen", "roundrobin")
			startHosted(t, c, 1, "healthy", "roundrobin")
			frozen.freeze()
			time.Sleep(skippedWithin)
			caller := c.Join(0)
			var replies []<-chan *wamptest.Message
			for range 6 {
				replies = append(replies, caller.StartCall(suite.URI))
			}
			time.Sleep(100 * time.Millisecond)
			for _, reply := range replies {
				wantOutcomeNow(t, reply, "healthy")
			}
		})
	}
}

func TestWorkerThatBlocksForLessThanTwoSecondsKeepsItsTurn(t *testing.T) {
	t.Parallel()
	withPolicies(t, []string{"roundrobin"}, func(t *testing.T, c *routertest.Cluster, invoke string) {
		slow := startHosted(t, c, 0, "slow", invoke)
		startHosted(t, c, 1, "healthy", invoke)
		caller := c.Join(2)
		for range 10 {
			slow.freeze()
			time.Sleep(1900 * time.Millisecond)
			first, second := caller.StartCall(suite.URI), caller.StartCall(suite.URI)
			time.Sleep(50 * time.Millisecond)
			slow.thaw()
			wantAnswerOf(t, caller, first, "slow")
			wantAnswerOf(t, caller, second, "healthy")
			time.Sleep(300 * time.Millisecond)
		}
	})
}

func TestRotationGoesOnIfNoWorkerAnswersPings(t *testing.T) {
	t.Parallel()
	withPolicies(t, []string{"roundrobin"}, func(t *testing.T, c *routertest.Cluster, invoke string) {
		a, b := startHosted(t, c, 0, "a", invoke), startHosted(t, c, 1, "b", invoke)
		a.freeze()
		time.Sleep(skippedWithin)
		b.freeze()
		time.Sleep(givesWayWithin)
		caller := c.Join(2)
		replies := []<-chan *wamptest.Message{caller.StartCall(suite.URI), caller.StartCall(suite.URI), caller.StartCall(suite.URI)}
		time.Sleep(time.Second)
		a.thaw()
		b.thaw()
		for i, callee := range []string{"a", "b", "a"} {
			wantAnswerOf(t, caller, replies[i], callee)
		}
	})
}

func TestCallThatWaitsForABusyWorkerGoesToOneThatThaws(t *testing.T) {
	t.Parallel()
	withFields(t, "invoke: roundrobin, concurrency: 1", func(t *testing.T, c *routertest.Cluster) {
		frozen := startHosted(t, c, 0, "frozen", "roundrobin")
		startHosted(t, c, 1, "busy", "roundrobin")
		frozen.freeze()
		time.Sleep(skippedWithin)
		caller := c.Join(2)
		caller.StartCall(suite.URI, holdCall)
		waiting := caller.StartCall(suite.URI)
		time.Sleep(time.Second)
		frozen.thaw()
		time.Sleep(500 * time.Millisecond)
		wantOutcomeNow(t, waiting, "frozen")
	})
}

func TestCallsByKeyOrByNameStayWithAFrozenWorker(t *testing.T) {
	t.Parallel()
	withFields(t, "invoke: roundrobin, selection: {by: Key}", func(t *testing.T, c *routertest.Cluster) {
		workers := map[any]*hostedCallee{"a": startHosted(t, c, 0, "a", "roundrobin"), "b": startHosted(t, c, 1, "b", "roundrobin")}
		caller := c.Join(2)
		start := func(options map[string]any) <-chan *wamptest.Message {
			_, reply := caller.StartOptions(suite.URI, options, nil)
			return reply
		}
		frozen := workers[must.Value(caller.Await(start(map[string]any{"rkey": "k"}))).Args[0]]
		frozen.freeze()
		time.Sleep(givesWayWithin)
		byKey := start(map[string]any{"rkey": "k"})
		byName := start(map[string]any{wampext.CalleeOption: uint64(frozen.ID)})
		time.Sleep(time.Second)
		frozen.thaw()
		wantAnswerOf(t, caller, byKey, frozen.name)
		wantAnswerOf(t, caller, byName, frozen.name)
	})
}

func TestRouterThatLinksLaterSkipsAFrozenWorker(t *testing.T) {
	t.Parallel()
	withFields(t, "invoke: random", func(t *testing.T, c *routertest.Cluster) {
		frozen := startHosted(t, c, 0, "frozen", "random")
		startHosted(t, c, 1, "healthy", "random")
		frozen.freeze()
		time.Sleep(skippedWithin)
		c.Kill(2)
		c.Start(2)
		wantAnswersFrom(t, c, "healthy")
	})
}

func TestCalleeThatCannotBePingedNeverCountsAsFrozen(t *testing.T) {
	t.Parallel()
	withPolicies(t, []string{"roundrobin", "first"}, func(t *testing.T, c *routertest.Cluster, invoke string) {
		plain := joinHosted(t, c, 0, "tcp", "plain")
		must.Succeed(t, plain.register(invoke))
		startHosted(t, c, 1, "other", invoke)
		plain.freeze()
		time.Sleep(2 * givesWayWithin)
		caller := c.Join(2)
		reply := caller.StartCall(suite.URI)
		time.Sleep(time.Second)
		plain.thaw()
		wantAnswerOf(t, caller, reply, "plain")
	})
}

// startActiveAndOther registers two callees, of which the first gets the next call.
func startActiveAndOther(t *testing.T, c *routertest.Cluster, replica int, invoke string) (active, other *hostedCallee) {
	t.Helper()
	if invoke == "last" {
		other = startHosted(t, c, replica+1, "other", invoke)
		return startHosted(t, c, replica, "active", invoke), other
	}
	active = startHosted(t, c, replica, "active", invoke)
	return active, startHosted(t, c, replica+1, "other", invoke)
}

func TestStandbyGetsTheNewCallsOfAFrozenCalleeWithAnyDeclaration(t *testing.T) {
	t.Parallel()
	withPolicies(t, []string{"first", "last"}, func(t *testing.T, c *routertest.Cluster, invoke string) {
		active, _ := startActiveAndOther(t, c, 0, invoke)
		caller := c.Join(2)
		active.freeze()
		time.Sleep(givesWayAfter - 100*time.Millisecond)
		open := caller.StartCall(suite.URI)
		time.Sleep(takeOverWithin - givesWayAfter)
		wantAnswersFrom(t, c, "other")

		active.thaw()
		wantAnswerOf(t, caller, open, "active")
		time.Sleep(300 * time.Millisecond)
		wantAnswersFrom(t, c, "active")
	})
}
