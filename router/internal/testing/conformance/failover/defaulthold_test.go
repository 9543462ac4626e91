package failover_test

import (
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/router/internal/testing/conformance/suite"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/routertest"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

func TestHoldOfAWampProcedure(t *testing.T) {
	t.Parallel()
	const uri = "svc.work"
	procedure := func(fields string) string { return routertest.Procedure(uri, fields) }
	prefix := func(fields string) string { return routertest.Procedure("svc", "match: prefix, "+fields) }
	for name, test := range map[string]struct {
		documents string
		hold      time.Duration
	}{
		"is 10 s by default":                       {procedure("invoke: first"), 10 * time.Second},
		"is 10 s for a pattern":                    {prefix("invoke: random"), 10 * time.Second},
		"can be turned off":                        {procedure("hold: 0s"), 0},
		"is inherited from a service":              {procedure("timeout: 1m") + routertest.Service("svc", "hold: 3s"), 3 * time.Second},
		"is not extended by a pattern's default":   {procedure("hold: 0s") + prefix("invoke: random"), 0},
		"is extended by a pattern that states one": {procedure("invoke: first") + prefix("hold: 20s"), 20 * time.Second},
		"does not apply to undeclared procedures":  {routertest.Procedure("svc.other", "invoke: first"), 0},
	} {
		t.Run(name, func(t *testing.T) {
			routertest.Run(t, routertest.Config{Documents: routertest.OpenRealm + test.documents}, func(t *testing.T, c *routertest.Cluster) {
				caller := c.Join(0)
				began := time.Now()
				_, err := caller.Call(uri)
				if took := time.Since(began).Round(time.Second); wamptest.URI(err) != wamp.ErrNoSuchProcedure || took != test.hold {
					t.Errorf("the call ended with %v after %v, want %s after %v", err, took, wamp.ErrNoSuchProcedure, test.hold)
				}
			})
		})
	}
}

func TestCallWaitsByDefaultForACalleeThatReconnects(t *testing.T) {
	t.Parallel()
	withProcedure(t, "invoke: first", func(t *testing.T, c *routertest.Cluster) {
		startFreezable(t, c, 0, "before")
		<-c.Drain(0)
		caller := c.Join(2)
		reply := caller.StartCall(suite.URI)
		time.Sleep(5 * time.Second)
		startFreezable(t, c, 1, "after")
		wantAnswerOf(t, caller, reply, "after")
	})
}

// No callee can register in a minority, so a call that waited there for one would only keep its caller from the majority.
func TestMinorityRefusesACallInsteadOfHoldingIt(t *testing.T) {
	t.Parallel()
	for _, fields := range []string{"invoke: first", "invoke: first, failover: {}", "invoke: roundrobin"} {
		withProcedure(t, fields, func(t *testing.T, c *routertest.Cluster) {
			startFreezable(t, c, 1, "majority")
			callers := []*wamptest.Client{c.Join(0), c.Join(0), c.Join(0)}
			time.Sleep(2 * time.Second)
			c.Split(0)
			split := time.Now()
			for i, caller := range callers {
				time.Sleep(time.Until(split.Add(700*time.Millisecond + time.Duration(i)*15*time.Second)))
				began := time.Now()
				_, err := caller.Call(suite.URI)
				if took := time.Since(began); wamptest.URI(err) != wamp.ErrUnavailable || took > 2*time.Second {
					t.Errorf("call %d ended with %v after %v, want %s within 2s", i, err, took, wamp.ErrUnavailable)
				}
			}
		})
	}
}
