package goclient_test

import (
	"context"
	"errors"
	"net"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/router/client"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/routertest"
)

// failingFirst returns a configuration whose first five attempts to connect fail.
func failingFirst(c *routertest.Cluster) client.Config {
	cfg := virtual(c, 0)
	var attempts atomic.Int32
	cfg.NetDial = func(ctx context.Context, network, address string) (net.Conn, error) {
		if attempts.Add(1) <= 5 {
			return nil, errors.New("no route")
		}
		return c.NetDial(ctx, network, address)
	}
	return cfg
}

func TestServiceLogsARepeatedErrorOnceAndItsEnd(t *testing.T) {
	logged := captureLog(t)
	routertest.Run(t, routertest.Config{Replicas: 2}, func(t *testing.T, c *routertest.Cluster) {
		expectLines := func(want ...string) {
			t.Helper()
			log := logged()
			lines := strings.Split(strings.TrimSpace(log), "\n")
			for i := range want {
				if len(lines) != len(want) || !strings.Contains(lines[i], want[i]) {
					t.Fatalf("want lines with %q, got\n%s", want, log)
				}
			}
		}
		occupy := func() {
			rival := dial(t, virtual(c, 1))
			register(t, rival, "com.echo", echo)
			time.AfterFunc(8*time.Second, rival.Close)
		}
		service := client.NewService(func(cfg *client.Config) {
			*cfg = failingFirst(c)
			cfg.MaxBackoff = time.Second
		})
		service.Procedure("com.echo", echo)
		occupy()
		startService(t, service)
		expectLines("no route", `recovered" subject=connection`, "was refused", `recovered" subject="procedure com.echo"`)

		c.Kill(0)
		time.Sleep(20 * time.Second)
		expectLines("the session ended", "not connected")
		occupy()
		c.Start(0)
		time.Sleep(20 * time.Second)
		expectLines(`recovered" subject=connection`, "not restored yet", `recovered" subject="registrations`)
	})
}

func TestPublishBeforeRunLogsAWarningAndGoesOnWaiting(t *testing.T) {
	logged := captureLog(t)
	routertest.Run(t, routertest.Config{}, func(t *testing.T, c *routertest.Cluster) {
		service := newService(c, "one", 0)
		failed := make(chan error, 2)
		for range 2 {
			go func() { failed <- service.Publish(t.Context(), "com.started") }()
		}
		time.Sleep(9 * time.Second)
		if log := logged(); log != "" {
			t.Errorf("want an empty log after 9 s, got\n%s", log)
		}
		time.Sleep(2 * time.Second)
		if log := logged(); strings.Count(log, "Service.Run has not been called") != 1 {
			t.Errorf("want one warning after 11 s, got\n%s", log)
		}

		startService(t, service)
		for range 2 {
			if err := receive(t, failed); err != nil {
				t.Errorf("Publish: %v", err)
			}
		}
	})
}

func TestOnErrorGetsEachRepeatedError(t *testing.T) {
	logged := captureLog(t)
	routertest.Run(t, routertest.Config{}, func(t *testing.T, c *routertest.Cluster) {
		var reported atomic.Int32
		startService(t, client.NewService(func(cfg *client.Config) {
			*cfg = failingFirst(c)
			cfg.OnError = func(error) { reported.Add(1) }
		}))
		if log := logged(); reported.Load() != 5 || log != "" {
			t.Errorf("OnError got %d errors and the log is %q, want 5 and an empty log", reported.Load(), log)
		}
	})
}
