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
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

const clusterWithMajority = `
---
apiVersion: wamp-operator.io/v1alpha1
kind: WampCluster
metadata: {name: test}
spec: {replicas: 3, partitionPolicy: Majority}
`

const heldCallCount = 100

// runEndedCaller starts a caller with one running call and heldCallCount waiting calls. It calls end to close the caller's
// session, and then registers a callee. check gets the errors of the waiting calls and the number of their executions.
func runEndedCaller(t *testing.T, end func(*routertest.Cluster, *client.Client), check func(failed []error, executed int32)) {
	documents := routertest.OpenRealm + clusterWithMajority + routertest.Procedure("jobs.held", "enforcement: Override, invoke: first, hold: 30s")
	routertest.Run(t, routertest.Config{Replicas: 3, Documents: documents}, func(t *testing.T, c *routertest.Cluster) {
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
		held := make(chan error, heldCallCount)
		for range heldCallCount {
			go call("jobs.held", held)
		}
		time.Sleep(time.Second)

		end(c, caller)
		var executed atomic.Int32
		register(t, dial(t, virtual(c, 2)), "jobs.held", func(context.Context, *client.Invocation) (any, error) {
			return executed.Add(1), nil
		})
		if err := receive(t, running); err == nil || errors.Is(err, client.ErrNotExecuted) {
			t.Errorf("the running call ended with %v, want an error without ErrNotExecuted", err)
		}
		var failed []error
		for range heldCallCount {
			if err := receive(t, held); err != nil {
				failed = append(failed, err)
			}
		}
		check(failed, executed.Load())
	})
}

func TestWaitingCallsAreRepeatedInTheNextSession(t *testing.T) {
	t.Parallel()
	cutOff := func(c *routertest.Cluster, caller *client.Client) {
		c.Split(0)
		time.Sleep(3 * time.Second)
		caller.Go(context.Background(), func(*client.Result, error) {}, "jobs.hang")
	}
	runEndedCaller(t, cutOff, func(failed []error, executed int32) {
		if len(failed) > 0 || executed != heldCallCount {
			t.Errorf("%d of %d calls were executed, with the errors %v; want all and no error", executed, heldCallCount, failed)
		}
	})
}

func TestKillDropsWaitingCalls(t *testing.T) {
	t.Parallel()
	for _, reason := range []string{wamp.CloseKilled, wamp.CloseSystemShutdown, wamp.CloseDrained, wamp.CloseGoodbyeAndOut} {
		kill := func(c *routertest.Cluster, caller *client.Client) {
			c.Join(1).StartCall("wamp.session.kill", caller.Session().ID, reason)
			time.Sleep(100 * time.Millisecond)
		}
		runEndedCaller(t, kill, func(failed []error, executed int32) {
			if len(failed) != heldCallCount || executed > 0 {
				t.Errorf("%s: %d calls failed, and %d were executed, want %d and 0", reason, len(failed), executed, heldCallCount)
			}
		})
	}
}
