package goclient_test

import (
	"context"
	"strings"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/router/client"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/routertest"
)

// Renaming a role ends its sessions. Unlike a kill, that lets a client repeat a waiting call.
func TestWaitingCallsAreRepeatedAfterTheirRoleIsRenamed(t *testing.T) {
	t.Parallel()
	documents := routertest.OpenRealm + routertest.Service("desk", "invoke: first, hold: 30s")
	routertest.Run(t, routertest.Config{Documents: documents}, func(t *testing.T, c *routertest.Cluster) {
		cfg := virtual(c, 0)
		cfg.OnError = func(error) {}
		caller := dial(t, cfg)
		first := caller.Session().ID
		const calls = 5
		ended := make(chan error, calls)
		for range calls {
			go func() {
				_, err := caller.Call(t.Context(), "desk.work", client.CallOptions{Retry: true, Timeout: time.Minute})
				ended <- err
			}()
		}
		time.Sleep(time.Second)
		c.Declare(strings.NewReplacer("role: all", "role: staff", "name: all", "name: staff").Replace(documents))
		time.Sleep(time.Second)
		if caller.Session().ID == first {
			t.Error("the session has outlasted its role")
		}
		register(t, dial(t, virtual(c, 0)), "desk.work", func(context.Context, *client.Invocation) (any, error) { return nil, nil })
		for range calls {
			if err := receive(t, ended); err != nil {
				t.Errorf("a waiting call failed: %v", err)
			}
		}
	})
}
