package goclient_test

import (
	"context"
	"errors"
	"fmt"
	"log"
	"strings"
	"testing"
	"time"

	"k8s.io/apimachinery/pkg/api/resource"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/router/client"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/routertest"
	"github.com/wamp-operator/wamp-operator/router/transport"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

func TestMessageAboveTheRoutersLimitFailsAlone(t *testing.T) {
	configure := func(_ int, c *v1alpha1.RouterConfiguration) { c.Limits.MessageSize = new(resource.MustParse("1Mi")) }
	routertest.Run(t, routertest.Config{Configure: configure}, func(t *testing.T, c *routertest.Cluster) {
		large := make([]byte, 2<<20)
		own := dial(t, virtual(c, 0))
		register(t, own, "export", func(context.Context, *client.Invocation) (any, error) { return large, nil })
		session := own.Session().ID
		if _, err := own.Call(t.Context(), "export"); !errors.Is(err, &client.Error{URI: wamp.ErrPayloadSizeExceeded}) {
			t.Errorf("a large result: %v", err)
		}
		_, err := own.Call(t.Context(), "export", large, client.CallOptions{Retry: true})
		if !errors.Is(err, transport.ErrTooLarge) || !errors.Is(err, client.ErrNotExecuted) {
			t.Errorf("a large call: %v", err)
		}
		time.Sleep(time.Second)
		if own.Session().ID != session {
			t.Error("the session has ended")
		}
	})
}

// logLines is a destination of package log, which the default logger of log/slog writes to.
type logLines chan string

func (l logLines) Write(line []byte) (int, error) {
	l <- string(line)
	return len(line), nil
}

func TestDroppedEventsAreLogged(t *testing.T) {
	defer log.SetOutput(log.Writer())
	routertest.Run(t, routertest.Config{}, func(t *testing.T, c *routertest.Cluster) {
		lines := make(logLines, 10)
		log.SetOutput(lines)
		stalled := make(chan struct{})
		subscription, err := dial(t, virtual(c, 0)).Subscribe(t.Context(), "tick", func(*client.Event) { <-stalled })
		if err != nil {
			t.Fatal(err)
		}
		publisher := dial(t, virtual(c, 0))
		for range 66_000 {
			if err := publisher.Publish(t.Context(), "tick"); err != nil {
				t.Fatal(err)
			}
		}
		time.Sleep(10 * time.Second)
		if line := receive(t, lines); !strings.Contains(line, "dropping") || !strings.Contains(line, "topic=tick") {
			t.Errorf("at the first drop: %s", line)
		}
		close(stalled)
		if line := receive(t, lines); !strings.Contains(line, fmt.Sprint("dropped=", subscription.Dropped())) {
			t.Errorf("after %d drops: %s", subscription.Dropped(), line)
		}
	})
}
