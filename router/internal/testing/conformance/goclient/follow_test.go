package goclient_test

import (
	"context"
	"log/slog"
	"net"
	"os"
	"path/filepath"
	"sync"
	"testing"

	"github.com/wamp-operator/wamp-operator/router"
	"github.com/wamp-operator/wamp-operator/router/client"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/routertest"
)

func TestFollow(t *testing.T) {
	file := filepath.Join(t.TempDir(), "realm.yaml")
	if err := os.WriteFile(file, []byte(routertest.OpenRealm+"  eventHistory: [{uri: long}, {uri: short, limit: 1}]\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	dev, err := router.StartDev(router.DevConfig{Replicas: 1, Listen: "127.0.0.1:0", Documents: []string{file}, Logger: slog.New(slog.DiscardHandler)})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(dev.Close)
	if err := dev.Ready(within(t)); err != nil {
		t.Fatal(err)
	}
	publisher := connect(t, dev.Routers[0])
	for topic, missed := range map[string][]string{"long": {"b", "c"}, "short": {"gap", "c"}, "none": {"gap"}} {
		var wire breakableDialer
		var offline sync.Mutex
		c := dial(t, client.Config{Addresses: []string{raw(dev.Routers[0])}, NetDial: func(ctx context.Context, network, address string) (net.Conn, error) {
			offline.Lock()
			defer offline.Unlock()
			return wire.dial(ctx, network, address)
		}})
		got := make(chan string, 10)
		handler := func(e *client.Event) {
			if len(e.Details()) > 0 {
				t.Errorf("event details = %v, want none", e.Details())
			}
			got <- e.Args()[0].(string)
		}
		if _, err := c.Follow(within(t), topic, handler, func() { got <- "gap" }); err != nil {
			t.Fatal(err)
		}
		if _, err := c.Subscribe(within(t), topic, handler); err == nil {
			t.Error("a second subscription was accepted")
		}
		publish := func(v string) {
			if err := publisher.Publish(within(t), topic, v, client.Options{"acknowledge": true}); err != nil {
				t.Error(err)
			}
		}
		want := func(values ...string) {
			for _, v := range values {
				if next := receive(t, got); next != v {
					t.Fatalf("topic %s: next event = %s, want %s", topic, next, v)
				}
			}
		}
		publish("a")
		want("a")
		offline.Lock()
		wire.cut()
		publish("b")
		publish("c")
		offline.Unlock()
		want(missed...)
		publish("d")
		want("d")
	}
}
