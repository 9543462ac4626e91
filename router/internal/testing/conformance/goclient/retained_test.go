package goclient_test

import (
	"context"
	"fmt"
	"net"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/router/client"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/routertest"
)

// The retained events of 64 topics fit into the router's outboundSoft, and those of 128 topics do not.
func TestManySubscriptionsGetAllRetainedEventsInEachSession(t *testing.T) {
	t.Parallel()
	const topics = 400
	state := strings.Repeat("x", 14_000)
	routertest.Run(t, routertest.Config{}, func(t *testing.T, c *routertest.Cluster) {
		publisher := dial(t, virtual(c, 0))
		connections := make(chan net.Conn, 10)
		service := client.NewService(func(cfg *client.Config) {
			*cfg = virtual(c, 0)
			cfg.Realm = routertest.Realm
			cfg.NetDial = func(ctx context.Context, network, address string) (net.Conn, error) {
				conn, err := c.NetDial(ctx, network, address)
				connections <- conn
				return conn, err
			}
		})
		var received atomic.Int64
		for i := range topics {
			topic := fmt.Sprintf("com.state.d%d", i)
			if err := publisher.Publish(t.Context(), topic, state, client.PublishOptions{Retain: true, Acknowledge: true}); err != nil {
				t.Fatal(err)
			}
			service.Subscribe(topic, func(*client.Event) { received.Add(1) }, client.SubscribeOptions{GetRetained: true})
		}
		expectAll := func(when string) {
			t.Helper()
			time.Sleep(10 * time.Second)
			if got := received.Swap(0); got != topics {
				t.Errorf("%s: %d of %d retained events arrived", when, got, topics)
			}
		}

		c.Net.SetDelay(networkDelay, 0)
		startService(t, service)
		expectAll("at the start")

		if err := receive(t, connections).Close(); err != nil {
			t.Fatal(err)
		}
		expectAll("after a reconnect")
	})
}
