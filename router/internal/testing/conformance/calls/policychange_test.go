package calls_test

import (
	"strings"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/router/internal/testing/routertest"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// If only the declared invoke policy changes, each refused REGISTER names enforcement: Override as the remedy. No call fails when
// the policy is then changed with the steps in docs/policies.md.
func TestChangeOfPolicyUnderTraffic(t *testing.T) {
	for _, change := range []struct{ from, to string }{{"first", "roundrobin"}, {"roundrobin", "first"}, {"single", "last"}} {
		t.Run(change.from+" to "+change.to, func(t *testing.T) {
			t.Parallel()
			routertest.Run(t, routertest.Config{Replicas: 2, Documents: routertest.OpenRealm}, func(t *testing.T, c *routertest.Cluster) {
				changePolicy(t, c, change.from, change.to)
			})
		})
	}
}

func changePolicy(t *testing.T, c *routertest.Cluster, from, to string) {
	const uri = "com.example.changed"
	declare := func(fields string) {
		c.Declare(routertest.OpenRealm + routertest.Procedure(uri, fields))
		time.Sleep(100 * time.Millisecond)
	}
	register := func(callee *wamptest.Client, invoke string) (wamp.ID, error) {
		return callee.Register(uri, map[string]any{"invoke": invoke}, func(m *wamptest.Message) { callee.Yield(m) })
	}
	declare("invoke: " + from)
	old := c.Join(0)
	registration, err := register(old, from)
	if err != nil {
		t.Fatal(err)
	}
	caller := c.Join(1)
	called := make(chan struct{})
	go func() {
		defer close(called)
		for range 100 {
			if _, err := caller.Call(uri); err != nil {
				t.Errorf("a call during the change: unexpected error: %v", err)
			}
			time.Sleep(10 * time.Millisecond)
		}
	}()

	declare("invoke: " + to)
	for _, invoke := range []string{from, to} {
		_, err := register(c.Join(1), invoke)
		if wamptest.URI(err) != wamp.ErrInvocationPolicyMismatch || !strings.Contains(err.Error(), "enforcement: Override") {
			t.Errorf("REGISTER with policy %s after the edit: got error %v, want a policy mismatch that mentions enforcement: Override", invoke, err)
		}
	}
	declare("enforcement: Override, invoke: " + to)
	if _, err := register(c.Join(1), to); err != nil {
		t.Errorf("a new callee beside the old one: unexpected error: %v", err)
	}
	if err := old.Unregister(registration); err != nil {
		t.Error(err)
	}
	declare("invoke: " + to)
	if _, err := register(c.Join(0), to); err != nil {
		t.Errorf("a new callee after the return to Require: unexpected error: %v", err)
	}
	<-called
}
