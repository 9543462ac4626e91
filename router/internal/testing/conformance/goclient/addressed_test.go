package goclient_test

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/router/client"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/routertest"
)

func joinPool(t *testing.T, c *routertest.Cluster, replica int, instance string, handler client.Handler) *client.Client {
	cfg := virtual(c, replica)
	cfg.Instance = instance
	worker := dial(t, cfg)
	register(t, worker, "work", handler, client.Options{"invoke": "roundrobin", "concurrency": 1})
	return worker
}

func answersHash(_ context.Context, call *client.Invocation) (any, error) {
	return call.TransactionHash(), nil
}

func TestCallAllHasOneTimeout(t *testing.T) {
	routertest.Run(t, routertest.Config{Replicas: 3}, func(t *testing.T, c *routertest.Cluster) {
		joinPool(t, c, 0, "quick", answersHash)
		joinPool(t, c, 1, "hung", hang)
		joinPool(t, c, 2, "busy", hang)
		caller := dial(t, virtual(c, 0))
		if err := caller.Publish(t.Context(), "news", client.Instance("busy")); err == nil {
			t.Error("Publish has accepted an Instance")
		}
		caller.Go(t.Context(), func(*client.Result, error) {}, "work", client.Instance("busy"))
		time.Sleep(time.Second)

		began := time.Now()
		outcomes, err := caller.CallAll(t.Context(), "work", client.CallOptions{Timeout: 5 * time.Second, TransactionHash: "h"})
		if took := time.Since(began); err != nil || len(outcomes) != 3 || (took-5*time.Second).Abs() > 100*time.Millisecond {
			t.Fatalf("after %v, CallAll returned %v, %v, want 3 outcomes after 5 s", took, outcomes, err)
		}
		if quick := outcomes[0]; quick.Instance != "quick" || quick.Err != nil || quick.Result.Args()[0] != fmt.Sprint("h.", quick.Session) {
			t.Errorf("first outcome = %+v, want a result of instance quick with its own transaction hash", quick)
		}
		for _, o := range outcomes[1:] {
			if !errors.Is(o.Err, client.ErrTimeout) || errors.Is(o.Err, client.ErrNotExecuted) != (o.Instance == "busy") {
				t.Errorf("outcome = %+v, want ErrTimeout, with ErrNotExecuted only for instance busy", o)
			}
		}
	})
}

func TestCallAllRefusesAHashWithoutRoomForTheSession(t *testing.T) {
	routertest.Run(t, routertest.Config{}, func(t *testing.T, c *routertest.Cluster) {
		joinPool(t, c, 0, "worker", answersHash)
		caller := dial(t, virtual(c, 0))
		longest := strings.Repeat("h", 239)
		for _, options := range []any{client.CallOptions{TransactionHash: longest + "h"}, client.Options{"transaction_hash": longest + "h"}} {
			if _, err := caller.CallAll(t.Context(), "work", options); err == nil || !strings.Contains(err.Error(), "at most 239") {
				t.Errorf("CallAll with too long a hash in %T: got error %v, want one that names the limit of 239", options, err)
			}
		}
		outcomes, err := caller.CallAll(t.Context(), "work", client.CallOptions{TransactionHash: longest})
		if err != nil || outcomes[0].Err != nil || outcomes[0].Result.Args()[0] != fmt.Sprint(longest, ".", outcomes[0].Session) {
			t.Errorf("CallAll with the longest hash returned %+v, %v, want that hash followed by the session ID", outcomes, err)
		}
	})
}

func TestCancelingEndsAllParts(t *testing.T) {
	routertest.Run(t, routertest.Config{Replicas: 3}, func(t *testing.T, c *routertest.Cluster) {
		interrupted := make(chan error, 3)
		for i := range 3 {
			joinPool(t, c, i, fmt.Sprint("worker-", i), func(ctx context.Context, _ *client.Invocation) (any, error) {
				<-ctx.Done()
				interrupted <- ctx.Err()
				return nil, ctx.Err()
			})
		}
		ctx, cancel := context.WithCancel(t.Context())
		time.AfterFunc(time.Second, cancel)
		outcomes, err := dial(t, virtual(c, 0)).CallAll(ctx, "work")
		if err != nil || len(outcomes) != 3 {
			t.Fatalf("CallAll returned %v, %v, want 3 outcomes", outcomes, err)
		}
		for _, o := range outcomes {
			_ = receive(t, interrupted)
			if !errors.Is(o.Err, context.Canceled) || errors.Is(o.Err, client.ErrNotExecuted) {
				t.Errorf("outcome = %+v, want context.Canceled without ErrNotExecuted", o)
			}
		}
	})
}

func TestAddressedCallIsNotRepeatedWithoutItsCallee(t *testing.T) {
	routertest.Run(t, routertest.Config{Replicas: 3}, func(t *testing.T, c *routertest.Cluster) {
		caller := dial(t, virtual(c, 0))
		repeats := client.CallOptions{Idempotent: true}
		began := time.Now()
		if _, err := caller.CallAll(t.Context(), "work", repeats); !errors.Is(err, client.ErrNoSuchProcedure) || !errors.Is(err, client.ErrNotExecuted) {
			t.Errorf("CallAll without a worker: got error %v, want ErrNoSuchProcedure and ErrNotExecuted", err)
		}
		joinPool(t, c, 1, "other", answersHash)
		if _, err := caller.Call(t.Context(), "work", client.Instance("a"), repeats); !errors.Is(err, client.ErrNoAvailableCallee) || !errors.Is(err, client.ErrNotExecuted) {
			t.Errorf("call of an absent instance: got error %v, want ErrNoAvailableCallee and ErrNotExecuted", err)
		}
		worker := joinPool(t, c, 2, "a", hang)
		time.AfterFunc(time.Second, worker.Close)
		if _, err := caller.Call(t.Context(), "work", client.Instance("a"), repeats); !errors.Is(err, client.ErrNoAvailableCallee) || errors.Is(err, client.ErrNotExecuted) {
			t.Errorf("call whose worker left: got error %v, want ErrNoAvailableCallee without ErrNotExecuted", err)
		}
		if took := time.Since(began); took > 2*time.Second {
			t.Errorf("the calls took %v, want at most 2 s", took)
		}
	})
}

// A call that waits for a busy worker is handed back by a stopping router, and reaches that worker through the next one.
func TestAddressedCallKeepsItsCalleeInAMove(t *testing.T) {
	routertest.Run(t, routertest.Config{Replicas: 3}, func(t *testing.T, c *routertest.Cluster) {
		joinPool(t, c, 2, "idle", func(context.Context, *client.Invocation) (any, error) { return "idle", nil })
		joinPool(t, c, 2, "slow", func(context.Context, *client.Invocation) (any, error) {
			time.Sleep(8 * time.Second)
			return "slow", nil
		})
		dial(t, virtual(c, 2)).Go(t.Context(), func(*client.Result, error) {}, "work", client.Instance("slow"))
		caller := dial(t, virtual(c, 0, 1))
		time.Sleep(time.Second)
		time.AfterFunc(time.Second, func() { c.Drain(0) })
		result, err := caller.Call(t.Context(), "work", client.Instance("slow"))
		if err != nil || result.Args()[0] != "slow" {
			t.Errorf("the addressed call returned %v, %v, want a result from instance slow", result, err)
		}
	})
}

func TestAddressedCallOfAStoppingServiceStaysOutOfItsProcess(t *testing.T) {
	routertest.Run(t, routertest.Config{}, func(t *testing.T, c *routertest.Cluster) {
		service := client.NewService(func(cfg *client.Config) {
			*cfg = virtual(c, 0)
			cfg.Instance = "stopping"
		})
		ctx, stop := context.WithCancel(t.Context())
		pool := client.RegisterOptions{Invoke: client.InvokeRoundRobin}
		service.Procedure("work", func(context.Context, *client.Invocation) (any, error) { return "stopping", nil }, pool)
		service.Procedure("relay", func(ctx context.Context, _ *client.Invocation) (any, error) {
			stop()
			time.Sleep(5 * time.Second)
			return service.Call(ctx, "work", client.Instance("other"))
		}, pool)
		stopped := make(chan error, 1)
		go func() { stopped <- service.Run(ctx) }()
		<-service.Ready()
		other := joinPool(t, c, 0, "other", func(context.Context, *client.Invocation) (any, error) { return "other", nil })
		result, err := other.Call(t.Context(), "relay")
		if err != nil || result.Args()[0] != "other" {
			t.Errorf("the relayed call returned %v, %v, want a result from instance other", result, err)
		}
		_ = receive(t, stopped)
	})
}
