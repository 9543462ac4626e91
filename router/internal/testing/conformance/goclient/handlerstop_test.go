package goclient_test

import (
	"context"
	"log/slog"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/router/client"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/routertest"
)

// captureLog redirects the default logger for the rest of a test, which must not be parallel.
// The result returns the text that was logged since its previous call.
func captureLog(t *testing.T) func() string {
	restoreLog(t)
	lines := make(logLines, 1000)
	slog.SetDefault(slog.New(slog.NewTextHandler(lines, nil)))
	return func() string {
		var text strings.Builder
		for len(lines) > 0 {
			text.WriteString(<-lines)
		}
		return text.String()
	}
}

func TestStopWaitsForADetachedOwnCall(t *testing.T) {
	t.Parallel()
	routertest.Run(t, routertest.Config{}, func(t *testing.T, c *routertest.Cluster) {
		var mailed atomic.Bool
		events := make(chan string, 2)
		service := newService(c, "one", 0)
		service.Procedure("com.mail", func(context.Context, *client.Invocation) (any, error) {
			time.Sleep(8 * time.Second)
			mailed.Store(true)
			return nil, nil
		})
		service.Procedure("com.order", func(ctx context.Context, _ *client.Invocation) (any, error) {
			events <- "ordered"
			time.Sleep(time.Second)
			go func() {
				if _, err := service.Call(context.WithoutCancel(ctx), "com.mail"); err != nil {
					t.Error(err)
				}
				events <- "answered"
			}()
			time.Sleep(time.Millisecond)
			return nil, nil
		})
		stop := startService(t, service)
		dial(t, virtual(c, 0)).Go(t.Context(), func(*client.Result, error) {}, "com.order")
		expectEvents(t, events, "ordered")
		stop()
		if !mailed.Load() {
			t.Error("Run returned during the call")
		}
		expectEvents(t, events, "answered")
	})
}

func TestStopWaitsForTheHandlerOfALostSession(t *testing.T) {
	logged := captureLog(t)
	for cleanup, awaited := range map[time.Duration]bool{3 * time.Second: true, 8 * time.Second: false} {
		routertest.Run(t, routertest.Config{}, func(t *testing.T, c *routertest.Cluster) {
			events := make(chan string, 3)
			service := newService(c, "one", 0)
			service.Procedure("com.order", func(ctx context.Context, _ *client.Invocation) (any, error) {
				events <- "ordered"
				<-ctx.Done()
				events <- "lost"
				time.Sleep(cleanup)
				events <- "returned"
				return nil, nil
			})
			stop := startService(t, service)
			dial(t, virtual(c, 0)).Go(t.Context(), func(*client.Result, error) {}, "com.order")
			expectEvents(t, events, "ordered")
			c.Kill(0)
			expectEvents(t, events, "lost")
			stop()
			returned := len(events) > 0
			warned := strings.Contains(logged(), "stopped before its handlers returned")
			if returned != awaited || warned == awaited {
				t.Errorf("with a cleanup of %v: the handler has returned: %t; warning: %t, want the handler to return (%t) or else a warning", cleanup, returned, warned, awaited)
			}
			expectEvents(t, events, "returned")
		})
	}
}
