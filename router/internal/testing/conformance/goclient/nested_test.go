package goclient_test

import (
	"context"
	"errors"
	"fmt"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/router/client"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/routertest"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

func TestFailureOfANestedCallIsNotThatOfTheHandler(t *testing.T) {
	routertest.Run(t, routertest.Config{}, func(t *testing.T, c *routertest.Cluster) {
		callee := dial(t, virtual(c, 0))
		register(t, callee, "hangs", hang)
		register(t, callee, "fails", client.Func(func(_ context.Context, _ *client.Invocation, uri string) (any, error) {
			return nil, &client.Error{URI: uri}
		}))
		register(t, callee, "outer", func(ctx context.Context, call *client.Invocation) (any, error) {
			args := call.Args()
			_, err := callee.Call(ctx, args[0].(string), args[1], client.CallOptions{Timeout: time.Second})
			return nil, fmt.Errorf("nested call: %w", err)
		})
		for _, test := range []struct {
			procedure, inner, want string
			cause                  any
		}{
			{"hangs", "", wamp.ErrRuntime, wamp.ErrTimeout},
			{"fails", wamp.ErrTimeout, wamp.ErrRuntime, wamp.ErrTimeout},
			{"fails", wamp.ErrUnavailable, wamp.ErrRuntime, wamp.ErrUnavailable},
			{"fails", "com.example.sold_out", "com.example.sold_out", nil},
		} {
			_, err := callee.Call(t.Context(), "outer", test.procedure, test.inner)
			answer, ok := errors.AsType[*client.Error](err)
			if !ok || answer.URI != test.want || answer.Kwargs["cause"] != test.cause {
				t.Errorf("%+v: the call returned %#v, want %v with the cause %v", test, err, test.want, test.cause)
			}
		}
		if _, err := callee.Call(t.Context(), "fails", wamp.ErrTimeout); !errors.Is(err, client.ErrTimeout) {
			t.Errorf("the handler's own timeout: got error %v, want %v", err, client.ErrTimeout)
		}
	})
}

func TestNestedRequestsContinueTheTrace(t *testing.T) {
	const (
		outer = "00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01"
		own   = "00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01"
	)
	routertest.Run(t, routertest.Config{}, func(t *testing.T, c *routertest.Cluster) {
		traces := make(chan string, 1)
		note := func(m *client.Message) {
			traces <- fmt.Sprint(m.Details()["_traceparent"], " ", m.Details()["_tracestate"])
		}
		other := dial(t, virtual(c, 0))
		register(t, other, "inner", func(_ context.Context, call *client.Invocation) (any, error) {
			note(&call.Message)
			return nil, nil
		})
		if _, err := other.Subscribe(t.Context(), "news", func(e *client.Event) { note(&e.Message) }); err != nil {
			t.Fatal(err)
		}
		service := newService(c, "one", 0)
		service.Procedure("calls", func(ctx context.Context, _ *client.Invocation) (any, error) { return service.Call(ctx, "inner") })
		service.Procedure("publishes", func(ctx context.Context, _ *client.Invocation) (any, error) { return nil, service.Publish(ctx, "news") })
		service.Procedure("overrides", func(ctx context.Context, _ *client.Invocation) (any, error) {
			return service.Call(ctx, "inner", client.Options{"_traceparent": own})
		})
		startService(t, service)
		for procedure, want := range map[string]string{"calls": outer + " a=b", "publishes": outer + " a=b", "overrides": own + " <nil>"} {
			if _, err := other.Call(t.Context(), procedure, client.Options{"_traceparent": outer, "_tracestate": "a=b"}); err != nil {
				t.Fatal(err)
			}
			if got := receive(t, traces); got != want {
				t.Errorf("%s: trace context = %q, want %q", procedure, got, want)
			}
		}
	})
}
