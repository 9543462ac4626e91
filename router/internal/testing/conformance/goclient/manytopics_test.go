package goclient_test

import (
	"context"
	"fmt"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/router/client"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/routertest"
)

// The router needs 12 s to read all SUBSCRIBE requests of a session.
func TestManyTopicsUnderARateLimitDelayNeitherCallsNorProcedures(t *testing.T) {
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
			ctx, cancel := context.WithTimeout(t.Context(), 8*time.Second)
			defer cancel()
			_, err := service.Call(ctx, uri)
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
