package goclient_test

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"strings"
	"testing"

	"github.com/wamp-operator/wamp-operator/router/client"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/routertest"
)

func TestResultThatCannotBeEncodedIsLogged(t *testing.T) {
	restoreLog(t)
	routertest.Run(t, routertest.Config{}, func(t *testing.T, c *routertest.Cluster) {
		log := make(logLines, 10)
		slog.SetDefault(slog.New(slog.NewTextHandler(log, nil)))
		callee := dial(t, virtual(c, 0))
		register(t, callee, "com.odd", func(context.Context, *client.Invocation) (any, error) { return make(chan int), nil })
		if _, err := callee.Call(t.Context(), "com.odd"); !errors.Is(err, &client.Error{URI: "wamp.error.invalid_payload"}) {
			t.Errorf("the call ends with %v, want invalid_payload", err)
		}
		if line := receive(t, log); !strings.Contains(line, "com.odd") || !strings.Contains(line, "chan int") {
			t.Errorf("log line = %q, want it to name com.odd and chan int", line)
		}
	})
}

func TestCallBeforeRunNamesTheCause(t *testing.T) {
	t.Parallel()
	routertest.Run(t, routertest.Config{}, func(t *testing.T, c *routertest.Cluster) {
		_, err := newService(c, "one", 0).Call(t.Context(), "com.echo")
		if !errors.Is(err, client.ErrNotExecuted) || !errors.Is(err, client.ErrTimeout) || !strings.Contains(err.Error(), "Service.Run") {
			t.Error(err)
		}
	})
}

func TestTLSAtAPlainPortNamesTheCause(t *testing.T) {
	t.Parallel()
	r := start(t, 1).Routers[0]
	for _, scheme := range []string{"wss://", "tcps://"} {
		_, err := client.Dial(within(t), client.Config{Addresses: []string{scheme + r.Address()}})
		if !strings.Contains(fmt.Sprint(err), "the port may have no TLS") {
			t.Error(err)
		}
	}
}
