package goclient_test

import (
	"context"
	"errors"
	"sync/atomic"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/router/client"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/routertest"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
)

const clusterWithMajority = `
---
apiVersion: wamp-operator.io/v1alpha1
kind: WampCluster
metadata: {name: test}
spec: {replicas: 3, partitionPolicy: Majority}
`

func TestWaitingCallsAreRepeatedInTheNextSession(t *testing.T) {
	t.Parallel()
	documents := routertest.OpenRealm + clusterWithMajority + routertest.Procedure("jobs.held", "enforcement: Override, invoke: first, hold: 30s")
	for ending, end := range map[string]func(*testing.T, *routertest.Cluster, *client.Client){
		"minority": func(t *testing.T, c *routertest.Cluster, caller *client.Client) {
			c.Split(0)
			time.Sleep(3 * time.Second)
			caller.Go(t.Context(), func(*client.Result, error) {}, "jobs.hang")
		},
		"killed": func(_ *testing.T, c *routertest.Cluster, caller *client.Client) {
			c.Join(1).StartCall("wamp.session.kill", caller.Session().ID)
		},
	} {
		t.Run(ending, func(t *testing.T) {
			routertest.Run(t, routertest.Config{Replicas: 3, Documents: documents}, func(t *testing.T, c *routertest.Cluster) {
				const calls = 100
				if _, err := c.Join(0).Register("jobs.hang", map[string]any{"invoke": "roundrobin"}, func(*wamptest.Message) {}); err != nil {
					t.Fatal(err)
				}
				cfg := virtual(c, 0, 1)
				cfg.OnError = func(error) {}
				caller := dial(t, cfg)
				call := func(uri string, done chan<- error) {
					_, err := caller.Call(t.Context(), uri, client.CallOptions{Retry: true, Timeout: time.Minute})
					done <- err
				}
				running := make(chan error, 1)
				go call("jobs.hang", running)
				held := make(chan error, calls)
				for range calls {
					go call("jobs.held", held)
				}
				time.Sleep(time.Second)

				end(t, c, caller)
				if err := receive(t, running); err == nil || errors.Is(err, client.ErrNotExecuted) {
					t.Errorf("the running call ended with %v", err)
				}
				var executed atomic.Int32
				register(t, dial(t, virtual(c, 2)), "jobs.held", func(context.Context, *client.Invocation) (any, error) {
					return executed.Add(1), nil
				})
				for range calls {
					if err := receive(t, held); err != nil {
						t.Fatalf("a waiting call ended with %v", err)
					}
				}
				if got := executed.Load(); got != calls {
					t.Errorf("%d calls were executed, want %d", got, calls)
				}
			})
		})
	}
}
