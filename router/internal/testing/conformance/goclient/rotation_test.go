package goclient_test

import (
	"context"
	"sync/atomic"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/router/client"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/routertest"
)

func TestRotationOfATicketFailsNoCall(t *testing.T) {
	t.Parallel()
	withTicket := func(ticket string) string {
		return routertest.OpenRealm + `  principals: [{authid: worker, role: all, ticket: {secretRef: {name: s, key: k}}}]
---
{apiVersion: v1, kind: Secret, metadata: {name: s}, stringData: {k: ` + ticket + "}}\n" + routertest.Procedure("com.example.work", "invoke: single")
	}
	routertest.Run(t, routertest.Config{Replicas: 2, Documents: withTicket("old")}, func(t *testing.T, c *routertest.Cluster) {
		var file atomic.Value
		file.Store("old")
		connect := func(at int) *client.Client {
			cfg := virtual(c, at)
			cfg.Login = client.TicketFunc("worker", func() (string, error) { return file.Load().(string), nil })
			return dial(t, cfg)
		}
		callee := connect(0)
		register(t, callee, "com.example.work", func(context.Context, *client.Invocation) (any, error) {
			time.Sleep(300 * time.Millisecond)
			return nil, nil
		})
		caller := connect(1)
		first := map[*client.Client]any{callee: callee.Session().ID, caller: caller.Session().ID}

		c.Declare(withTicket("new"))
		time.Sleep(90 * time.Second) // the kubelet updates the mounted Secret
		file.Store("new")
		for end := time.Now().Add(100 * time.Second); time.Now().Before(end); {
			if _, err := caller.Call(t.Context(), "com.example.work"); err != nil {
				t.Fatalf("a call %v before the end failed: %v", time.Until(end), err)
			}
		}
		for connected, id := range first {
			if connected.Session().ID == id {
				t.Errorf("the session %v with the old ticket is still open", id)
			}
		}
	})
}
