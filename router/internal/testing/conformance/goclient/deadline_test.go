package goclient_test

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/router/client"
)

// waysToCall has each way in which a program makes a call.
var waysToCall = map[string]func(ctx context.Context, c *client.Client, uri string) error{
	"Call": func(ctx context.Context, c *client.Client, uri string) error {
		_, err := c.Call(ctx, uri)
		return err
	},
	"Call with Retry": func(ctx context.Context, c *client.Client, uri string) error {
		_, err := c.Call(ctx, uri, client.CallOptions{Retry: true})
		return err
	},
	"Call with a later Timeout": func(ctx context.Context, c *client.Client, uri string) error {
		_, err := c.Call(ctx, uri, client.CallOptions{Timeout: time.Hour})
		return err
	},
	"Go": func(ctx context.Context, c *client.Client, uri string) error {
		done := make(chan error, 1)
		c.Go(ctx, func(_ *client.Result, err error) { done <- err }, uri)
		return <-done
	},
}

func TestRouterEndsACallAtTheDeadlineOfItsContext(t *testing.T) {
	t.Parallel()
	const deadline = 3 * time.Second
	withBatchFixture(t, "hold: 1m", 0, func(s *batchFixture) {
		caller := dial(s.t, virtual(s.Cluster, 0))
		register(s.t, dial(s.t, virtual(s.Cluster, 0)), "com.slow", func(ctx context.Context, _ *client.Invocation) (any, error) {
			<-ctx.Done()
			return nil, ctx.Err()
		})
		for _, test := range []struct {
			uri         string
			delay, took time.Duration
			notExecuted bool
		}{
			{"jobs.held", 5 * time.Millisecond, deadline + 10*time.Millisecond, true},
			{"com.slow", 5 * time.Millisecond, deadline + 10*time.Millisecond, false},
			// The router's report comes too late.
			{"jobs.held", 150 * time.Millisecond, deadline + 100*time.Millisecond, false},
		} {
			s.Net.SetDelay(test.delay, 0)
			for name, call := range waysToCall {
				ctx, cancel := context.WithTimeout(s.t.Context(), deadline)
				began := time.Now()
				err := call(ctx, caller, test.uri)
				took := time.Since(began).Round(10 * time.Millisecond)
				cancel()
				if !errors.Is(err, context.DeadlineExceeded) || errors.Is(err, client.ErrNotExecuted) != test.notExecuted || took != test.took {
					s.t.Errorf("%s of %s: %v after %v, want the context's error after %v, and not executed: %t",
						name, test.uri, err, took, test.took, test.notExecuted)
				}
			}
		}
	})
}
