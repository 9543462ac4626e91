package goclient_test

import (
	"context"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/router/client"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/routertest"
)

func TestCustomOptionsOfAnEvent(t *testing.T) {
	t.Parallel()
	documents := routertest.OpenRealm + "  eventHistory: [{uri: com.orders, limit: 10}]\n"
	routertest.Run(t, routertest.Config{Replicas: 2, Documents: documents}, func(t *testing.T, c *routertest.Cluster) {
		subscribed := make(chan *client.Event, 1)
		if _, err := dial(t, virtual(c, 1)).Subscribe(t.Context(), "com.orders", func(e *client.Event) { subscribed <- e }); err != nil {
			t.Fatal(err)
		}
		followed := make(chan *client.Event, 1)
		if _, err := dial(t, virtual(c, 1)).Follow(t.Context(), "com.orders", func(e *client.Event) { followed <- e }, nil); err != nil {
			t.Fatal(err)
		}
		read := make(chan *client.Event, 1)
		ctx, stop := context.WithCancel(t.Context())
		defer stop()
		go func() {
			for entry, err := range newService(c, "reader", 0, 1).Events(ctx, "com.orders", "") {
				if err == nil && entry.Event != nil {
					read <- entry.Event
				}
			}
		}()
		time.Sleep(time.Second)

		err := dial(t, virtual(c, 0)).Publish(t.Context(), "com.orders", 1, client.PublishOptions{Acknowledge: true}, client.Options{"_request_id": "r-42"})
		if err != nil {
			t.Fatal(err)
		}
		for name, events := range map[string]chan *client.Event{"Subscribe": subscribed, "Follow": followed, "Service.Events": read} {
			if got := receive(t, events).Details()["_request_id"]; got != "r-42" {
				t.Errorf("the event of %s has the request id %v, want r-42", name, got)
			}
		}
	})
}
