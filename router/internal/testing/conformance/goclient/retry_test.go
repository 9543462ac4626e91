package goclient_test

import (
	"context"
	"errors"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/router/client"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/routertest"
)

func hang(ctx context.Context, _ *client.Invocation) (any, error) {
	<-ctx.Done()
	return nil, ctx.Err()
}

func TestRefusedCallIsRepeated(t *testing.T) {
	routertest.Run(t, routertest.Config{Replicas: 3}, func(t *testing.T, c *routertest.Cluster) {
		caller := dial(t, virtual(c, 0))
		callee := dial(t, virtual(c, 1))
		for _, test := range []struct {
			options client.CallOptions
			want    time.Duration
		}{
			{client.CallOptions{}, 0},
			{client.CallOptions{Retry: true}, 10 * time.Second},
			{client.CallOptions{Retry: true, Timeout: 30 * time.Second}, 30 * time.Second},
		} {
			began := time.Now()
			_, err := caller.Call(t.Context(), "late", test.options)
			took := time.Since(began)
			if !errors.Is(err, client.ErrNotExecuted) || !errors.Is(err, client.ErrNoSuchProcedure) || (test.want-took).Abs() > time.Second {
				t.Errorf("%+v: the call ended with %v after %v, want ErrNotExecuted and ErrNoSuchProcedure after %v", test.options, err, took, test.want)
			}
		}
		time.AfterFunc(3*time.Second, func() { _, _ = callee.Register(t.Context(), "late", echo) })
		if _, err := caller.Call(t.Context(), "late", client.CallOptions{Retry: true}); err != nil {
			t.Error(err)
		}
	})
}

func TestErrorOfAHandlerIsNotRepeated(t *testing.T) {
	routertest.Run(t, routertest.Config{Replicas: 3}, func(t *testing.T, c *routertest.Cluster) {
		var executed atomic.Int32
		callee := dial(t, virtual(c, 1))
		register(t, callee, "nested", func(ctx context.Context, _ *client.Invocation) (any, error) {
			executed.Add(1)
			return callee.Call(ctx, "absent")
		})
		register(t, callee, "own", func(context.Context, *client.Invocation) (any, error) {
			executed.Add(1)
			return nil, client.ErrUnavailable
		})
		caller := dial(t, virtual(c, 0))
		for procedure, want := range map[string]error{"nested": client.ErrRuntime, "own": client.ErrUnavailable} {
			_, err := caller.Call(t.Context(), procedure, client.CallOptions{Idempotent: true})
			if n := executed.Swap(0); n != 1 || !errors.Is(err, want) || errors.Is(err, client.ErrNotExecuted) {
				t.Errorf("%s ran %d times and returned %v, want once and %v without ErrNotExecuted", procedure, n, err, want)
			}
		}
	})
}

func TestLostCall(t *testing.T) {
	for name, test := range map[string]struct {
		options           client.CallOptions
		standby, streamed bool
		attempts          int
		want              error
	}{
		"not idempotent":        {options: client.CallOptions{Retry: true}, standby: true, attempts: 1, want: client.ErrCanceled},
		"idempotent":            {options: client.CallOptions{Idempotent: true}, standby: true, attempts: 2},
		"refused after a loss":  {options: client.CallOptions{Idempotent: true}, attempts: 1, want: client.ErrNoSuchProcedure},
		"after partial results": {options: client.CallOptions{Idempotent: true}, standby: true, streamed: true, attempts: 1, want: client.ErrCanceled},
	} {
		t.Run(name, func(t *testing.T) {
			routertest.Run(t, routertest.Config{Replicas: 3}, func(t *testing.T, c *routertest.Cluster) {
				hashes := make(chan string, 10)
				first := client.RegisterOptions{Invoke: client.InvokeFirst}.Options()
				active := dial(t, virtual(c, 1))
				register(t, active, "pay", func(ctx context.Context, call *client.Invocation) (any, error) {
					hashes <- call.TransactionHash()
					if test.streamed {
						_ = call.Progress(ctx, 1)
					}
					return hang(ctx, call)
				}, first)
				if test.standby {
					register(t, dial(t, virtual(c, 2)), "pay", func(_ context.Context, call *client.Invocation) (any, error) {
						hashes <- call.TransactionHash()
						return nil, nil
					}, first)
				}
				time.AfterFunc(time.Second, active.Close)
				_, err := dial(t, virtual(c, 0)).Call(t.Context(), "pay", test.options, client.Progress(func(*client.Result) {}))
				if !errors.Is(err, test.want) || errors.Is(err, client.ErrNotExecuted) || len(hashes) != test.attempts {
					t.Fatalf("the call made %d attempts and returned %v, want %d and %v without ErrNotExecuted", len(hashes), err, test.attempts, test.want)
				}
				hash := <-hashes
				if hash == "" || len(hashes) > 0 && <-hashes != hash {
					t.Error("the attempts do not have one transaction hash")
				}
			})
		})
	}
}

func TestTimeoutOfACall(t *testing.T) {
	routertest.Run(t, routertest.Config{}, func(t *testing.T, c *routertest.Cluster) {
		caller := dial(t, virtual(c, 0))
		register(t, caller, "hangs", hang)
		options := client.CallOptions{Idempotent: true, Timeout: time.Second}
		if _, err := caller.Call(t.Context(), "hangs", options); !errors.Is(err, client.ErrTimeout) || errors.Is(err, client.ErrNotExecuted) {
			t.Errorf("call of a hung callee: got error %v, want ErrTimeout without ErrNotExecuted", err)
		}
		c.Kill(0)
		time.Sleep(time.Second)
		if _, err := caller.Call(t.Context(), "hangs", options); !errors.Is(err, client.ErrTimeout) || !errors.Is(err, client.ErrNotExecuted) {
			t.Errorf("call without a router: got error %v, want ErrTimeout and ErrNotExecuted", err)
		}
	})
}

func TestTimeoutWithoutAnInstanceIsNotExecuted(t *testing.T) {
	routertest.Run(t, billing, func(t *testing.T, c *routertest.Cluster) {
		caller := dial(t, virtual(c, 0))
		for _, timeout := range []time.Duration{time.Second, 10 * time.Second} { // The second timeout equals the service's hold.
			began := time.Now()
			_, err := caller.Call(t.Context(), "com.billing.charge", client.CallOptions{Retry: true, Timeout: timeout})
			if !errors.Is(err, client.ErrNotExecuted) || (time.Since(began)-timeout).Abs() > 50*time.Millisecond {
				t.Errorf("with timeout %v, the call ended after %v with %v, want ErrNotExecuted at the timeout", timeout, time.Since(began), err)
			}
		}
	})
}

func TestTypedOptions(t *testing.T) {
	routertest.Run(t, routertest.Config{}, func(t *testing.T, c *routertest.Cluster) {
		own := dial(t, virtual(c, 0))
		register(t, own, "shop.", func(_ context.Context, call *client.Invocation) (any, error) {
			return client.Args{call.TransactionHash(), call.Details()["caller_authrole"], len(call.Args())}, nil
		}, client.RegisterOptions{Match: client.MatchPrefix, Concurrency: 2}.Options())
		results := make(chan *client.Result, 1)
		own.Go(t.Context(), func(r *client.Result, _ error) { results <- r }, "shop.buy", client.CallOptions{TransactionHash: "order-1", DiscloseMe: true})
		if got := receive(t, results).Args(); !slices.Equal(got, []any{"order-1", "all", int64(0)}) {
			t.Errorf("the callee got %v, want [order-1 all 0]", got)
		}

		if err := own.Publish(t.Context(), "news", "retained", client.PublishOptions{Acknowledge: true, Retain: true, IncludeMe: true}); err != nil {
			t.Fatal(err)
		}
		events := make(chan *client.Event, 1)
		_, err := own.Subscribe(t.Context(), "news", func(e *client.Event) { events <- e }, client.SubscribeOptions{GetRetained: true}.Options())
		if err != nil {
			t.Fatal(err)
		}
		if got := receive(t, events).Args(); !slices.Equal(got, []any{"retained"}) {
			t.Errorf("the subscriber got %v, want [retained]", got)
		}

		for _, misplaced := range []any{client.PublishOptions{}, &client.CallOptions{}, client.RegisterOptions{}} {
			if _, err := own.Call(t.Context(), "shop.buy", misplaced); err == nil {
				t.Errorf("a call accepts %T", misplaced)
			}
		}
		if own.Publish(t.Context(), "news", client.CallOptions{}) == nil {
			t.Error("a publication accepts CallOptions")
		}
	})
}

func TestLongIdempotentCallIsRetriedOnce(t *testing.T) {
	t.Parallel()
	for losses, want := range map[int]error{1: nil, 2: client.ErrCanceled} {
		routertest.Run(t, routertest.Config{}, func(t *testing.T, c *routertest.Cluster) {
			first := client.Options{"invoke": "first"}
			for i := range losses {
				callee := dial(t, virtual(c, 0))
				register(t, callee, "com.convert", hang, first)
				time.AfterFunc(time.Duration(i+1)*11*time.Second, callee.Close)
			}
			register(t, dial(t, virtual(c, 0)), "com.convert", echo, first)
			_, err := dial(t, virtual(c, 0)).Call(t.Context(), "com.convert", client.CallOptions{Idempotent: true})
			if !errors.Is(err, want) {
				t.Errorf("after %d losses: got %v, want %v", losses, err, want)
			}
		})
	}
}
