package goclient_test

import (
	"context"
	"fmt"
	"sync/atomic"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/internal/testing/must"
	"github.com/wamp-operator/wamp-operator/router/client"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/routertest"
)

// The router needs 12 s to read all SUBSCRIBE requests of a session.
func TestManyTopicsUnderARateLimitDoNotTimeCallsOut(t *testing.T) {
	t.Parallel()
	throttled := routertest.Config{Configure: func(_ int, c *v1alpha1.RouterConfiguration) {
		c.Limits.MessagesPerSecond = new(int32(50))
	}}
	routertest.Run(t, throttled, func(t *testing.T, c *routertest.Cluster) {
		service := newService(c, "one", 0)
		for i := range 600 {
			service.Subscribe(fmt.Sprintf("com.devices.d%d", i), func(*client.Event) {})
		}
		service.Procedure(lamp, answering("on"))
		call := func(uri string) error {
			_, err := service.Call(t.Context(), uri, client.CallOptions{Timeout: 8 * time.Second})
			return err
		}

		first := make(chan error, 1)
		go func() { first <- call("wamp.session.count") }()
		startService(t, service)
		if err := receive(t, first); err != nil {
			t.Errorf("the call at the start failed: %v", err)
		}

		c.Kill(0)
		time.Sleep(time.Second)
		c.Start(0)
		if err := call(lamp); err != nil {
			t.Errorf("the call of the service's procedure after a reconnect failed: %v", err)
		}
	})
}

func TestCallOvertakesNoSubscription(t *testing.T) {
	t.Parallel()
	const topics = 300
	routertest.Run(t, routertest.Config{}, func(t *testing.T, c *routertest.Cluster) {
		other := dial(t, virtual(c, 0))
		register(t, other, "com.announce", func(ctx context.Context, _ *client.Invocation) (any, error) {
			for i := range topics {
				if err := other.Publish(ctx, fmt.Sprint("com.devices.d", i), client.Options{"acknowledge": false}); err != nil {
					return nil, err
				}
			}
			return nil, nil
		})
		c.Net.SetDelay(networkDelay, 0)
		service := newService(c, "one", 0)
		var received atomic.Int32
		for i := range topics {
			service.Subscribe(fmt.Sprint("com.devices.d", i), func(*client.Event) { received.Add(1) })
		}
		runInBackground(t, service)
		must.Value(service.Call(t.Context(), "com.announce"))
		time.Sleep(time.Second)
		if n := received.Load(); n != topics {
			t.Errorf("%d of %d events arrived", n, topics)
		}
	})
}
