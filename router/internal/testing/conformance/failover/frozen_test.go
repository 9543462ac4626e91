package failover_test

import (
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/router/internal/testing/conformance/suite"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/routertest"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// These tests cover a WampProcedure that sets no failover.unresponsiveAfter.

const (
	// frozenFor is how long a callee blocks. It is shorter than the limit that keepAlive sets for every client.
	frozenFor = 40 * time.Second
	// takeOverWithin is the latest time at which a standby gets the calls of a frozen callee.
	takeOverWithin = 11500 * time.Millisecond
	freezeURI      = "test.freeze"
)

// startFreezable registers a callee of suite.URI that answers with its name. A call with an argument blocks it for frozenFor,
// and so does an event with its name. It answers no ping meanwhile.
func startFreezable(t *testing.T, c *routertest.Cluster, replica int, name string) *wamptest.Client {
	t.Helper()
	callee := c.Join(replica)
	freeze := func() {
		select {
		case <-time.After(frozenFor):
		case <-t.Context().Done():
		}
	}
	_, err := callee.Subscribe(freezeURI+"."+name, func(*wamptest.Message) { freeze() })
	if err != nil {
		t.Fatal(err)
	}
	_, err = callee.Register(suite.URI, nil, func(m *wamptest.Message) {
		if len(m.Args) > 0 {
			freeze()
		}
		callee.Yield(m, name)
	})
	if err != nil {
		t.Fatal(err)
	}
	return callee
}

// withProcedure runs a test on three routers that declare suite.URI with the given fields.
func withProcedure(t *testing.T, fields string, test func(*testing.T, *routertest.Cluster)) {
	t.Run(fields, func(t *testing.T) {
		t.Parallel()
		documents := routertest.OpenRealm + routertest.Procedure(suite.URI, "enforcement: Override, "+fields)
		routertest.Run(t, routertest.Config{Replicas: 3, Documents: documents}, test)
	})
}

// startPair starts the callees "active" and "standby" in the order that the policy needs.
func startPair(t *testing.T, c *routertest.Cluster, invoke string) (active *wamptest.Client) {
	t.Helper()
	if invoke == "last" {
		startFreezable(t, c, 1, "standby")
	}
	active = startFreezable(t, c, 0, "active")
	if invoke == "first" {
		startFreezable(t, c, 1, "standby")
	}
	time.Sleep(2 * time.Second)
	return active
}

func wantAnswerAtEveryRouter(t *testing.T, c *routertest.Cluster, callee string) {
	t.Helper()
	for replica := range c.Size() {
		caller := c.Join(replica)
		began := time.Now()
		wantAnswerOf(t, caller, caller.StartCall(suite.URI), callee)
		if took := time.Since(began); took > 100*time.Millisecond {
			t.Errorf("a call at router %d took %v, want an answer at once", replica, took)
		}
	}
}

func TestFrozenCalleeKeepsItsOpenCallWhileTheStandbyGetsNewOnes(t *testing.T) {
	t.Parallel()
	for _, invoke := range []string{"first", "last"} {
		for _, more := range []string{"", ", concurrency: 1"} {
			withProcedure(t, "invoke: "+invoke+more, func(t *testing.T, c *routertest.Cluster) {
				startPair(t, c, invoke)
				caller := c.Join(2)
				open := caller.StartCall(suite.URI, "freeze")
				time.Sleep(takeOverWithin)
				wantAnswerAtEveryRouter(t, c, "standby")

				wantAnswerOf(t, caller, open, "active")
				time.Sleep(300 * time.Millisecond)
				wantAnswerAtEveryRouter(t, c, "active")
			})
		}
	}
}

func TestCallThatWaitsForAFrozenCalleeGoesToTheStandby(t *testing.T) {
	t.Parallel()
	withProcedure(t, "invoke: first, concurrency: 1", func(t *testing.T, c *routertest.Cluster) {
		startPair(t, c, "first")
		caller := c.Join(2)
		caller.StartCall(suite.URI, "freeze")
		began := time.Now()
		wantAnswerOf(t, caller, caller.StartCall(suite.URI), "standby")
		if took := time.Since(began); took < 10*time.Second || took > takeOverWithin {
			t.Errorf("the standby answered after %v, want between 10 s and %v", took, takeOverWithin)
		}
	})
}

func TestWithFailoverAFrozenCalleeIsDisconnectedForItsStandby(t *testing.T) {
	t.Parallel()
	for _, invoke := range []string{"first", "last"} {
		withProcedure(t, "failover: {}, invoke: "+invoke, func(t *testing.T, c *routertest.Cluster) {
			startPair(t, c, invoke)
			caller := c.Join(2)
			began := time.Now()
			_, err := caller.Call(suite.URI, "freeze")
			if took := time.Since(began); wamptest.URI(err) != wamp.ErrCanceled || took < 10*time.Second || took > takeOverWithin {
				t.Errorf("the open call ended with %v after %v, want %s after about 10 s", err, took, wamp.ErrCanceled)
			}
			time.Sleep(time.Second)
			wantAnswerAtEveryRouter(t, c, "standby")
		})
	}
}

func TestCalleeWithoutAStandbyMayBlock(t *testing.T) {
	t.Parallel()
	for _, fields := range []string{"invoke: first", "invoke: first, failover: {}", "invoke: single, failover: {}"} {
		withProcedure(t, fields, func(t *testing.T, c *routertest.Cluster) {
			startFreezable(t, c, 0, "only")
			caller := c.Join(2)
			wantAnswerOf(t, caller, caller.StartCall(suite.URI, "freeze"), "only")
			if got := c.Metrics().Sum("wamp_router_callees_unreachable_total"); got != 0 {
				t.Errorf("the callee counted as unreachable %v times, want never", got)
			}
		})
	}
}

func TestStandbyThatArrivesLaterTakesOverFromAFrozenCallee(t *testing.T) {
	t.Parallel()
	for _, fields := range []string{"invoke: first", "invoke: first, failover: {}"} {
		withProcedure(t, fields, func(t *testing.T, c *routertest.Cluster) {
			startFreezable(t, c, 0, "active")
			c.Join(2).StartCall(suite.URI, "freeze")
			time.Sleep(15 * time.Second)
			startFreezable(t, c, 1, "standby")
			time.Sleep(takeOverWithin)
			wantAnswerAtEveryRouter(t, c, "standby")
		})
	}
}

// A frozen standby keeps its session. It is passed over, and is no reason to disconnect the active callee.
func TestFrozenStandbyDoesNotTakeOver(t *testing.T) {
	t.Parallel()
	freezeStandby := func(t *testing.T, c *routertest.Cluster) {
		if err := c.Join(2).Tell(freezeURI + ".standby"); err != nil {
			t.Fatal(err)
		}
		time.Sleep(13 * time.Second)
	}
	for _, fields := range []string{"invoke: first", "invoke: first, failover: {}"} {
		withProcedure(t, fields, func(t *testing.T, c *routertest.Cluster) {
			active := startPair(t, c, "first")
			third := startFreezable(t, c, 2, "third")
			freezeStandby(t, c)
			active.Kill()
			time.Sleep(time.Second)
			wantAnswerAtEveryRouter(t, c, "third")

			time.Sleep(frozenFor)
			third.Kill()
			time.Sleep(time.Second)
			wantAnswerAtEveryRouter(t, c, "standby")
		})
	}
	withProcedure(t, "failover: {}, invoke: first", func(t *testing.T, c *routertest.Cluster) {
		startPair(t, c, "first")
		freezeStandby(t, c)
		caller := c.Join(2)
		open := caller.StartCall(suite.URI, "freeze")
		time.Sleep(frozenFor - 15*time.Second) // until just before the standby thaws
		if len(open) > 0 {
			t.Errorf("the open call ended with %v, want it to stay open", <-open)
		}
	})
}

// The default of one procedure does not shorten the unresponsiveAfter of another that the same session serves.
func TestFrozenCalleeStaysActiveWhereALongerLimitIsDeclared(t *testing.T) {
	t.Parallel()
	documents := routertest.OpenRealm + routertest.Procedure(suite.URI, "invoke: first, enforcement: Override") +
		routertest.Service("svc", "failover: {unresponsiveAfter: 1m}")
	routertest.Run(t, routertest.Config{Replicas: 3, Documents: documents}, func(t *testing.T, c *routertest.Cluster) {
		for replica, name := range []string{"active", "standby"} {
			callee := startFreezable(t, c, replica, name)
			registerWhenFree(c, callee, "svc.who", name)
			time.Sleep(2 * time.Second)
		}
		caller := c.Join(2)
		caller.StartCall(suite.URI, "freeze")
		time.Sleep(takeOverWithin)
		wantAnswerAtEveryRouter(t, c, "standby")
		wantAnswerOf(t, caller, caller.StartCall("svc.who"), "active")
	})
}

// Router 2 cannot reach the router of the standby that has taken over. It must not use the next standby meanwhile.
func TestBrokenPathBesideAFrozenCalleeGivesTheSecondStandbyNoCalls(t *testing.T) {
	t.Parallel()
	withProcedure(t, "invoke: first", func(t *testing.T, c *routertest.Cluster) {
		startPair(t, c, "first")
		startFreezable(t, c, 2, "spare")
		caller := c.Join(2)
		caller.StartCall(suite.URI, "freeze")
		time.Sleep(takeOverWithin)
		c.Net.Split([]string{c.IP(1)}, []string{c.IP(2)})
		time.Sleep(700 * time.Millisecond) // until the links count as silent
		wantAnswerOf(t, caller, caller.StartCall(suite.URI), "standby")
	})
}
