package goclient_test

import (
	"context"
	"errors"
	"fmt"
	"regexp"
	"strings"
	"testing"

	"github.com/wamp-operator/wamp-operator/internal/testing/must"
	"github.com/wamp-operator/wamp-operator/router/client"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/routertest"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

const secret = "postgres://shop:hunter2@db"

type failingValue struct{}

func (failingValue) MarshalJSON() ([]byte, error) { return nil, errors.New(secret) }

func TestOnlyTheLogHasTheTextOfAnUnexpectedError(t *testing.T) {
	logged := captureLog(t)
	routertest.Run(t, routertest.Config{}, func(t *testing.T, c *routertest.Cluster) {
		peer := dial(t, virtual(c, 0))
		register(t, peer, "com.foreign", func(context.Context, *client.Invocation) (any, error) {
			return nil, &client.Error{URI: wamp.ErrRuntime, Args: []any{secret}, Kwargs: client.Kwargs{"traceback": secret}}
		})
		reference := regexp.MustCompile(`^the handler failed \(reference ([0-9a-f]{12})\)$`)
		for name, handler := range map[string]client.Handler{
			"error":  func(context.Context, *client.Invocation) (any, error) { return nil, errors.New(secret) },
			"panic":  func(context.Context, *client.Invocation) (any, error) { panic(secret) },
			"result": func(context.Context, *client.Invocation) (any, error) { return failingValue{}, nil },
			"item": func(ctx context.Context, call *client.Invocation) (any, error) {
				return nil, call.Progress(ctx, failingValue{})
			},
			"nested": func(ctx context.Context, _ *client.Invocation) (any, error) { return peer.Call(ctx, "com.foreign") },
			"argument": func(context.Context, *client.Invocation) (any, error) {
				return nil, &client.Error{URI: "com.sold_out", Args: []any{failingValue{}}}
			},
		} {
			register(t, peer, "com."+name, handler)
			_, err := peer.Call(t.Context(), "com."+name)
			answer, ok := errors.AsType[*client.Error](err)
			if !ok || len(answer.Args) != 1 || answer.Kwargs != nil || !reference.MatchString(fmt.Sprint(answer.Args...)) {
				t.Fatalf("%s: the call returned %#v, want only a reference", name, err)
			}
			want := "reference=" + reference.FindStringSubmatch(fmt.Sprint(answer.Args...))[1]
			if log := logged(); !strings.Contains(log, want) || !strings.Contains(log, secret) || strings.Count(log, "\n") != 1 {
				t.Errorf("%s: the log has %q, want one line with %s and the cause", name, log, want)
			}
		}
	})
}

func TestCallerGetsOnlyTheCauseOfAnInvalidArgument(t *testing.T) {
	t.Parallel()
	routertest.Run(t, routertest.Config{}, func(t *testing.T, c *routertest.Cluster) {
		peer := dial(t, virtual(c, 0))
		register(t, peer, "com.save", func(_ context.Context, call *client.Invocation) (any, error) {
			return nil, fmt.Errorf("saving to %s: %w", secret, call.Decode(new(int)))
		})
		const want = "wamp.error.invalid_argument: argument 1 is missing"
		if _, err := peer.Call(t.Context(), "com.save"); fmt.Sprint(err) != want {
			t.Errorf("the call returned %v, want %s", err, want)
		}
	})
}

func TestHooksRunForTheHandlersOfAServicesClient(t *testing.T) {
	t.Parallel()
	routertest.Run(t, routertest.Config{}, func(t *testing.T, c *routertest.Cluster) {
		seen := make(chan string, 10)
		service := newService(c, "one", 0)
		service.Use(func(_ context.Context, call *client.Incoming, _ func(context.Context) error) error {
			seen <- call.URI
			return client.ErrNotAuthorized
		})
		startService(t, service)
		handler := func(*client.Event) { t.Error("an event has passed the hook") }
		register(t, service.Client(), "com.admin", echo)
		must.Value(service.Client().Subscribe(t.Context(), "com.subscribed", handler))
		must.Value(service.Client().Follow(t.Context(), "com.followed", handler, nil))

		other := dial(t, virtual(c, 0))
		if _, err := other.Call(t.Context(), "com.admin"); !errors.Is(err, client.ErrNotAuthorized) {
			t.Errorf("the call returned %v, want the hook's refusal", err)
		}
		expectEvents(t, seen, "com.admin")
		for _, topic := range []string{"com.subscribed", "com.followed"} {
			publish(t, other, topic, 1)
			expectEvents(t, seen, topic)
		}
	})
}
