// Package goclient_test tests router/client against routers. These tests are not beside the client, because go mod tidy
// in a module that imports the client would download all that they import.
package goclient_test

import (
	"context"
	"log"
	"log/slog"
	"testing"
	"time"

	"go.uber.org/goleak"

	"github.com/wamp-operator/wamp-operator/router"
	"github.com/wamp-operator/wamp-operator/router/client"
)

// patience is the timeout for expected events. No outcome depends on it, so it is long enough for a busy machine.
const patience = time.Minute

func TestMain(m *testing.M) {
	// memberlist does not wait for a running probe when it shuts down. The probe ends by itself within the connection timeout.
	goleak.VerifyTestMain(m, goleak.IgnoreAnyFunction("github.com/hashicorp/memberlist.(*Memberlist).probeNode"))
}

// start starts replicas and waits until they have formed a cluster.
func start(t testing.TB, replicas int, documents ...string) *router.Dev {
	t.Helper()
	dev, err := router.StartDev(router.DevConfig{
		Replicas: replicas, Listen: "127.0.0.1:0", Version: "test", HandshakeTimeout: patience, Logger: slog.New(slog.DiscardHandler),
		Documents: documents,
	})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(dev.Close)
	if err := dev.Ready(within(t)); err != nil {
		t.Fatal(err)
	}
	return dev
}

func within(t testing.TB) context.Context {
	ctx, cancel := context.WithTimeout(context.Background(), patience)
	t.Cleanup(cancel)
	return ctx
}

func raw(r *router.Router) string { return "tcp://" + r.Address() }
func web(r *router.Router) string { return "ws://" + r.Address() + "/ws" }

func dial(t testing.TB, cfg client.Config) *client.Client {
	t.Helper()
	if cfg.Realm == "" {
		cfg.Realm = "realm1"
	}
	c, err := client.Dial(within(t), cfg)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(c.Close)
	return c
}

// connect connects a client with the default configuration to a router over RawSocket.
func connect(t testing.TB, r *router.Router) *client.Client {
	t.Helper()
	return dial(t, client.Config{Addresses: []string{raw(r)}})
}

func register(t testing.TB, c *client.Client, procedure string, h client.Handler, options ...client.Options) *client.Registration {
	t.Helper()
	r, err := c.Register(within(t), procedure, h, options...)
	if err != nil {
		t.Fatal(err)
	}
	return r
}

func receive[T any](t testing.TB, from <-chan T) (v T) {
	t.Helper()
	select {
	case v = <-from:
	case <-time.After(patience):
		t.Fatal("timed out waiting for a value on the channel")
	}
	return v
}

// restoreLog undoes slog.SetDefault at the end of a test. That function also redirects package log, to which the
// original logger writes.
func restoreLog(t *testing.T) {
	logger := slog.Default()
	output := log.Writer()
	t.Cleanup(func() {
		slog.SetDefault(logger)
		log.SetOutput(output)
	})
}
