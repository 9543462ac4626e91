package failover_test

import (
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/testing/must"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/conformance/suite"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/routertest"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// holdCallAt returns a callee at router 0 that has an open call from router 2.
func holdCallAt(t *testing.T, c *routertest.Cluster, scheme, invoke string) (*hostedCallee, <-chan *wamptest.Message) {
	t.Helper()
	callee := joinHosted(t, c, 0, scheme, "old")
	must.Succeed(t, callee.register(invoke))
	reply := c.Join(2).StartCall(suite.URI, holdCall)
	time.Sleep(time.Second)
	if len(callee.held) != 1 {
		t.Fatalf("the callee has got %d calls, want 1", len(callee.held))
	}
	return callee, reply
}

// onBothTransports runs a test like withPolicies, for callees that can be pinged and for those that cannot.
func onBothTransports(t *testing.T, policies []string, test func(t *testing.T, c *routertest.Cluster, scheme, invoke string)) {
	for _, scheme := range []string{"ws", "tcp"} {
		t.Run(scheme, func(t *testing.T) {
			withPolicies(t, policies, func(t *testing.T, c *routertest.Cluster, invoke string) { test(t, c, scheme, invoke) })
		})
	}
}

func TestOpenCallsOfALostHostEndIfAnotherCalleeHasTheProcedure(t *testing.T) {
	t.Parallel()
	onBothTransports(t, []string{"roundrobin", "random", "first", "last"}, func(t *testing.T, c *routertest.Cluster, scheme, invoke string) {
		old, reply := holdCallAt(t, c, scheme, invoke)
		old.loseHost()
		startHosted(t, c, 1, "new", invoke)
		time.Sleep(5 * time.Second)
		wantAnswersFrom(t, c, "new")
		time.Sleep(givesWayAfter - 5300*time.Millisecond)
		wantOutcomeNow(t, reply, "open")
		time.Sleep(givesWayWithin - givesWayAfter)
		wantOutcomeNow(t, reply, wamp.ErrCanceled)

		c.Heal()
		time.Sleep(3 * time.Second)
		if got := old.interrupts.Load(); got != 1 || c.Metrics(0).Sum("callees") != 2 {
			t.Errorf("the old callee got %d interrupts, and %v callees are left; want 1 and 2", got, c.Metrics(0).Sum("callees"))
		}
	})
}

func TestCalleeOnABadNetworkKeepsItsCallIfNobodyCouldTakeItsPlace(t *testing.T) {
	t.Parallel()
	onBothTransports(t, []string{"single", "roundrobin", "first"}, func(t *testing.T, c *routertest.Cluster, scheme, invoke string) {
		only, reply := holdCallAt(t, c, scheme, invoke)
		only.loseHost()
		time.Sleep(4 * givesWayAfter)
		c.Heal()
		only.Yield(<-only.held, "old")
		time.Sleep(3 * time.Second)
		wantOutcomeNow(t, reply, "old")
	})
}

func TestSingleProcedureOfALostHostGoesToTheCalleeThatAsksOnce(t *testing.T) {
	t.Parallel()
	onBothTransports(t, []string{"single"}, func(t *testing.T, c *routertest.Cluster, scheme, invoke string) {
		for replica := range c.Size() {
			old, reply := holdCallAt(t, c, scheme, invoke)
			old.loseHost()
			lostAt := time.Now()
			heir := startHosted(t, c, replica, "new", invoke)
			if took := time.Since(lostAt); took < givesWayAfter || took > givesWayWithin {
				t.Errorf("the REGISTER at router %d took %v, want between %v and %v", replica, took, givesWayAfter, givesWayWithin)
			}
			wantAnswersFrom(t, c, "new")
			wantOutcomeNow(t, reply, wamp.ErrCanceled)
			heir.Kill()
			time.Sleep(100 * time.Millisecond)
		}
	})
}

func TestSingleProcedureOfAHostThatIsKnownToBeLostMovesAtOnce(t *testing.T) {
	t.Parallel()
	withPolicies(t, []string{"single"}, func(t *testing.T, c *routertest.Cluster, invoke string) {
		startHosted(t, c, 0, "old", invoke).loseHost()
		c.Join(2).StartCall(suite.URI)
		time.Sleep(givesWayWithin)
		askedAt := time.Now()
		startHosted(t, c, 1, "new", invoke)
		if took := time.Since(askedAt); took > 500*time.Millisecond {
			t.Errorf("the REGISTER took %v, want at most 0.5 s", took)
		}
	})
}

func TestSingleCalleeWhoseHostAnswersKeepsItsProcedure(t *testing.T) {
	t.Parallel()
	onBothTransports(t, []string{"single"}, func(t *testing.T, c *routertest.Cluster, scheme, invoke string) {
		holder, _ := holdCallAt(t, c, scheme, invoke)
		rival := joinHosted(t, c, 1, "ws", "rival")
		wantRefusalWithin := func(most time.Duration) {
			t.Helper()
			askedAt := time.Now()
			err := rival.register(invoke)
			if took := time.Since(askedAt); wamptest.URI(err) != wamp.ErrProcedureAlreadyExists || took > most {
				t.Fatalf("the REGISTER ended with %v after %v, want %s within %v", err, took, wamp.ErrProcedureAlreadyExists, most)
			}
		}
		wantRefusalWithin(1500 * time.Millisecond)

		holder.freeze()
		for range 15 {
			wantRefusalWithin(1500 * time.Millisecond)
			time.Sleep(time.Second)
		}
		holder.thaw()

		holder.loseHost()
		time.AfterFunc(7*time.Second, c.Heal)
		wantRefusalWithin(givesWayAfter)
		time.Sleep(givesWayWithin)
		wantAnswersFrom(t, c, "old")
	})
}

func TestSingleCalleeOfALostHostStaysIfItsRivalHasLeft(t *testing.T) {
	t.Parallel()
	withPolicies(t, []string{"single"}, func(t *testing.T, c *routertest.Cluster, invoke string) {
		startHosted(t, c, 0, "old", invoke).loseHost()
		rival := c.Join(1)
		rival.StartRegister(suite.URI, nil, nil)
		time.Sleep(7 * time.Second)
		rival.Kill()
		time.Sleep(givesWayWithin)
		c.Heal()
		time.Sleep(3 * time.Second)
		wantAnswersFrom(t, c, "old")
	})
}

func TestForcedRegisterWaitsForNoVerdict(t *testing.T) {
	t.Parallel()
	withPolicies(t, []string{"single"}, func(t *testing.T, c *routertest.Cluster, invoke string) {
		startHosted(t, c, 0, "old", invoke).loseHost()
		heir := c.Join(1)
		askedAt := time.Now()
		_, err := heir.Register(suite.URI, forceReregisterOptions(invoke), nil)
		if took := time.Since(askedAt); err != nil || took > time.Second {
			t.Errorf("the REGISTER ended with %v after %v, want success within a second", err, took)
		}
	})
}

func TestRegisterThatTheDeclarationRefusesEndsNoSession(t *testing.T) {
	t.Parallel()
	withFields(t, "invoke: single", func(t *testing.T, c *routertest.Cluster) {
		startHosted(t, c, 0, "old", "single").loseHost()
		if err := joinHosted(t, c, 1, "ws", "rival").register("first"); wamptest.URI(err) != wamp.ErrInvocationPolicyMismatch {
			t.Errorf("the REGISTER ended with %v, want %s", err, wamp.ErrInvocationPolicyMismatch)
		}
		c.Heal()
		time.Sleep(3 * time.Second)
		wantAnswersFrom(t, c, "old")
	})
}

func TestStatedUnreachableAfterReplacesTheTenSeconds(t *testing.T) {
	t.Parallel()
	for _, invoke := range []string{"single", "roundrobin"} {
		for _, limit := range []time.Duration{3 * time.Second, 70 * time.Second} {
			withFields(t, "invoke: "+invoke+", failover: {unreachableAfter: "+limit.String()+"}", func(t *testing.T, c *routertest.Cluster) {
				old, reply := holdCallAt(t, c, "ws", invoke)
				old.loseHost()
				heir := joinHosted(t, c, 1, "ws", "new")
				registered := make(chan error, 1)
				go func() { registered <- heir.register(invoke) }()
				time.Sleep(limit - 100*time.Millisecond)
				wantOutcomeNow(t, reply, "open")
				time.Sleep(2 * time.Second)
				wantOutcomeNow(t, reply, wamp.ErrCanceled)
				must.Succeed(t, <-registered)
			})
		}
	}
}
