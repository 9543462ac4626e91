package goclient_test

import (
	"context"
	"errors"
	"fmt"
	"math"
	"strings"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/testing/must"
	"github.com/wamp-operator/wamp-operator/router/client"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/routertest"
)

func TestPublishReturnsTheRoutersRefusal(t *testing.T) {
	t.Parallel()
	routertest.Run(t, routertest.Config{}, func(t *testing.T, c *routertest.Cluster) {
		publisher := dial(t, virtual(c, 0))
		if err := publisher.Publish(t.Context(), "no topic"); !errors.As(err, new(*client.Error)) {
			t.Errorf("Publish returned %v, want the router's refusal", err)
		}
		must.Succeed(t, publisher.Publish(t.Context(), "no topic", client.Options{"acknowledge": false}))
	})
}

func TestSeveralOptionsAreMerged(t *testing.T) {
	t.Parallel()
	routertest.Run(t, routertest.Config{}, func(t *testing.T, c *routertest.Cluster) {
		peer := dial(t, virtual(c, 0))
		events := make(chan string, 2)
		must.Value(peer.Subscribe(t.Context(), "com.news", func(e *client.Event) { events <- fmt.Sprint(e.Kwargs(), e.Details()["_key"]) }))
		includeMe := client.PublishOptions{IncludeMe: true}
		must.Succeed(t, peer.Publish(t.Context(), "com.news", client.Options{"eligible_authid": []string{"ann"}}, client.Options{"_key": "1"}, includeMe))
		must.Succeed(t, peer.Publish(t.Context(), "com.news",
			includeMe, client.Kwargs{"a": 1}, client.Options{"_key": "2"}, client.PublishOptions{Retain: true}, client.Kwargs{"b": 2}, client.Options{}))
		expectEvents(t, events, "map[a:1 b:2]2")

		register(t, peer, "com.hang", hang)
		_, err := peer.Call(within(t), "com.hang", client.CallOptions{Timeout: time.Second}, client.CallOptions{Retry: true})
		if !errors.Is(err, client.ErrTimeout) {
			t.Errorf("the call returned %v, want the timeout of its first CallOptions", err)
		}
	})
}

func TestRequestThatWouldLoseSomethingIsRefused(t *testing.T) {
	t.Parallel()
	routertest.Run(t, routertest.Config{}, func(t *testing.T, c *routertest.Cluster) {
		peer := dial(t, virtual(c, 0))
		register(t, peer, "com.echo", echo)
		progress := client.Progress(func(*client.Result) {})
		call := func(args ...any) error {
			_, err := peer.Call(t.Context(), "com.echo", args...)
			return err
		}
		async := make(chan error, 1)
		peer.Go(t.Context(), func(_ *client.Result, err error) { async <- err }, "com.echo", progress)
		for want, err := range map[string]error{
			"need Call, not Go":                    receive(t, async),
			"args[1].limits[0]: NaN":               call(1, map[string]any{"limits": []float64{math.NaN()}}),
			"kwargs.name: a string is not valid":   call(client.Kwargs{"name": "caf\xe9"}),
			"receive_progress":                     call(client.Options{"receive_progress": true}),
			"only one Progress":                    call(progress, progress),
			"not for this message":                 peer.Publish(t.Context(), "com.news", progress),
			"eligible_tenant: nil is not a list":   peer.Publish(t.Context(), "com.news", client.Options{"eligible_tenant": nil}),
			"option _request_id is not a string":   peer.Publish(t.Context(), "com.news", client.Options{"_request_id": 4711}),
			"acknowledge is a string, and must be": peer.Publish(t.Context(), "com.news", client.Options{"acknowledge": "true"}),
		} {
			if !strings.Contains(fmt.Sprint(err), want) {
				t.Errorf("got the error %v, want %q", err, want)
			}
		}
	})
}

func TestPlainCallOfAStreamGetsItsItems(t *testing.T) {
	t.Parallel()
	routertest.Run(t, routertest.Config{}, func(t *testing.T, c *routertest.Cluster) {
		cfg := virtual(c, 0)
		cfg.MaxMessageSize = 1000
		peer := dial(t, cfg)
		register(t, peer, "com.sums", func(ctx context.Context, call *client.Invocation) (any, error) {
			var count int
			var result any
			must.Succeed(t, call.Decode(&count, &result))
			total := map[string]any{"sum": 0}
			for i := 1; i <= count; i++ {
				total["sum"] = total["sum"].(int) + i
				must.Succeed(t, call.Progress(ctx, total))
			}
			return result, call.Progress(ctx, "end", count)
		})
		for _, test := range []struct {
			count  int
			result any
			want   string
		}{
			{3, nil, "[[map[sum:1] map[sum:3] map[sum:6] [end 3]]]"},
			{1000, "done", "[done]"},
			{1000, nil, "wamp.error.payload_size_exceeded"},
		} {
			result, err := peer.Call(t.Context(), "com.sums", test.count, test.result)
			got := fmt.Sprint(err)
			if err == nil {
				got = fmt.Sprint(result.Args())
			}
			if !strings.HasPrefix(got, test.want) {
				t.Errorf("%+v: the call returned %s", test, got)
			}
		}
	})
}

func TestGoSendsTheArgumentsOfItsMoment(t *testing.T) {
	t.Parallel()
	routertest.Run(t, routertest.Config{}, func(t *testing.T, c *routertest.Cluster) {
		peer := dial(t, virtual(c, 0))
		results := make(chan string, 1)
		order := map[string]any{"id": 1}
		done := func(result *client.Result, err error) { results <- fmt.Sprint(must.Value(result, err).Args()) }
		peer.Go(t.Context(), done, "com.late", order, client.CallOptions{Retry: true})
		time.Sleep(time.Second)
		order["id"] = 2
		register(t, peer, "com.late", echo)
		expectEvents(t, results, "[map[id:1]]")
	})
}
