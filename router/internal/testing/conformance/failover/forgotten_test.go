package failover_test

import (
	"fmt"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/internal/testing/testrun"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/conformance/suite"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/routertest"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// abandonCalls makes n calls of jobs.hang and cancels them with mode skip, so that they stay open at the callee.
func abandonCalls(caller *wamptest.Client, n int) {
	requests := make([]wamp.ID, n)
	for i := range requests {
		requests[i], _ = caller.StartOptions("jobs.hang", nil, nil)
	}
	time.Sleep(100 * time.Millisecond)
	for _, request := range requests {
		caller.Cancel(request, map[string]any{"mode": "skip"})
	}
}

func TestStoppingRouterWaitsOnlyForRecentlyCanceledCalls(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	t.Parallel()
	const ago = 25 * time.Second
	for name, test := range map[string]struct {
		fields string
		// drainTimeout is 0 for the default. works is how long another call of the callee takes. waits is how long the stop must take.
		drainTimeout, works, waits time.Duration
	}{
		"does not wait for old canceled calls of a pool worker":             {fields: "invoke: roundrobin"},
		"does not wait for old canceled calls of an active callee":          {fields: "invoke: first"},
		"waits for an open call that was not canceled":                      {fields: "invoke: roundrobin", works: 5 * time.Second, waits: 5 * time.Second},
		"waits for calls that were canceled within drainTimeout":            {fields: "invoke: roundrobin", drainTimeout: 31 * time.Second, waits: 6 * time.Second},
		"waits for calls that were canceled within finishWithin":            {fields: "invoke: first, failover: {finishWithin: 32s}", waits: 7 * time.Second},
		"waits for calls that were canceled within the procedure's timeout": {fields: "invoke: roundrobin, timeout: 33s", waits: 8 * time.Second},
	} {
		t.Run(name, func(t *testing.T) {
			cfg := routertest.Config{Replicas: 2, Documents: routertest.OpenRealm + routertest.Service("jobs", test.fields)}
			if test.drainTimeout > 0 {
				cfg.Configure = func(_ int, c *v1alpha1.RouterConfiguration) {
					c.DrainTimeout = &metav1.Duration{Duration: test.drainTimeout}
				}
			}
			routertest.Run(t, cfg, func(t *testing.T, c *routertest.Cluster) {
				callee := c.Join(0)
				registerHanging(t, callee, "jobs.hang")
				work := func(m *wamptest.Message) { time.AfterFunc(test.works, func() { callee.Yield(m) }) }
				if _, err := callee.Register("jobs.work", nil, work); err != nil {
					t.Fatal(err)
				}
				time.Sleep(2 * time.Second)
				caller := c.Join(1)
				abandonCalls(caller, 20)
				time.Sleep(ago)
				answer := caller.StartCall("jobs.work")
				began := time.Now()
				<-c.Drain(0)
				if took := time.Since(began); took < test.waits || took > test.waits+3*time.Second {
					t.Errorf("the router stopped after %v, want a wait of %v", took, test.waits)
				}
				if m := wamptest.Receive(t, answer); m.Type != wamp.Result {
					t.Errorf("another call got %s %v, want RESULT", m.URI, m.Args)
				}
			})
		})
	}
}

func TestCanceledUnansweredCallsDoNotDelayEndingASessionBeforeTokenExpiry(t *testing.T) {
	t.Parallel()
	routertest.Run(t, routertest.Config{Documents: routertest.OpenRealm + tokenIssuerYAML()}, func(t *testing.T, c *routertest.Cluster) {
		const valid = 50 * time.Second // The router starts to end a callee's session when at least a tenth of the token's lifetime remains.
		token, err := suite.LoginToken(valid)
		if err != nil {
			t.Fatal(err)
		}
		callee, err := wamptest.LogIn(t, c.Dial(0, wamp.JSON), routertest.Realm, wamptest.WithTicket("", token))
		if err != nil {
			t.Fatal(err)
		}
		registerHanging(t, callee, "jobs.hang")
		caller := c.Join(0)
		abandonCalls(caller, 1000)
		time.Sleep(valid - valid/10 + time.Second)
		if _, err := caller.Call("wamp.session.get", uint64(callee.ID)); wamptest.URI(err) != wamp.ErrNoSuchSession {
			t.Errorf("wamp.session.get for the session that should have ended: got error %v, want %v", err, wamp.ErrNoSuchSession)
		}
	})
}

func TestCanceledUnansweredCallsDoNotPreventRebalancing(t *testing.T) {
	t.Parallel()
	routertest.Run(t, routertest.Config{Replicas: 2}, func(t *testing.T, c *routertest.Cluster) {
		caller := c.Join(1)
		for range 4 {
			callee := c.Join(0)
			id := registerHanging(t, callee, "jobs.hang")
			abandonCalls(caller, 1)
			if err := callee.Unregister(id); err != nil {
				t.Fatal(err)
			}
		}
		for _, want := range []string{"5", "3"} {
			time.Sleep(12 * time.Second)
			suite.Call(t, caller, "wamp.session.rebalance", []any{100}, nil)
			time.Sleep(time.Second)
			if got := fmt.Sprint(suite.Call(t, caller, "wamp.session.count", nil, nil)); got != want {
				t.Errorf("%s sessions are left, want %s", got, want)
			}
		}
	})
}
