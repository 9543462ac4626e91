package failover_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/router/internal/testing/routertest"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
)

func TestRebalanceMovesOnlyIdleClients(t *testing.T) {
	t.Parallel()
	routertest.Run(t, routertest.Config{Replicas: 3}, func(t *testing.T, c *routertest.Cluster) {
		callee, caller, testator, elsewhere, admin := c.Join(0), c.Join(0), c.Join(0), c.Join(1), c.Join(2)
		call := func(from *wamptest.Client, uri string, args ...any) *wamptest.Message {
			t.Helper()
			m, err := from.Call(uri, args...)
			if err != nil {
				t.Fatal(err)
			}
			return m
		}
		if _, err := callee.Register("com.example.slow", nil, func(*wamptest.Message) {}); err != nil {
			t.Fatal(err)
		}
		caller.StartCall("com.example.slow")
		call(testator, "wamp.session.add_testament", "com.example.gone", []any{}, map[string]any{})
		for range 6 {
			c.Join(0)
		}
		if m := call(admin, "wamp.session.rebalance", 2); fmt.Sprint(m.Kwargs["asked"]) != "2" || len(m.Kwargs["sessions"].(map[string]any)) != 3 {
			t.Errorf("the first wamp.session.rebalance returned %v, want 2 asked sessions and the counts of 3 routers", m.Kwargs)
		}
		for range 30 {
			time.Sleep(100 * time.Millisecond)
			call(admin, "wamp.session.rebalance", 100)
		}
		for _, stayed := range []*wamptest.Client{callee, caller, testator, elsewhere} {
			if n := fmt.Sprint(call(stayed, "wamp.session.count").Args[0]); n != "5" {
				t.Errorf("%s sessions are left, want 5", n)
			}
		}
	})
}
