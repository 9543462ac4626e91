package goclient_test

import (
	"context"
	"errors"
	"net"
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
			t.Errorf("call with too large a result: got error %v, want payload_size_exceeded", err)
		}
		_, err := own.Call(t.Context(), "export", large, client.CallOptions{Retry: true})
		if !errors.Is(err, transport.ErrTooLarge) || !errors.Is(err, client.ErrNotExecuted) {
			t.Errorf("call with too large an argument: got error %v, want ErrTooLarge and ErrNotExecuted", err)
		}
		time.Sleep(time.Second)
		if own.Session().ID != session {
			t.Error("an oversized message ended the session")
		}
	})
}

// logLines receives the output of package log, to which the default logger of log/slog writes.
type logLines chan string

func (l logLines) Write(line []byte) (int, error) {
	l <- string(line)
	return len(line), nil
}

// narrowConn lowers the size limit in a router's RawSocket handshake to 2 KiB. It sends the request ID of each JSON CALL to ids.
type narrowConn struct {
	net.Conn
	ids chan<- string
}

func (c narrowConn) Read(b []byte) (int, error) {
	n, err := c.Conn.Read(b)
	if n == 4 && b[0] == 0x7f {
		b[1] = 0x20 | b[1]&0x0f
	}
	return n, err
}

func (c narrowConn) Write(b []byte) (int, error) {
	if _, rest, isCall := strings.Cut(string(b), "[48,"); isCall {
		c.ids <- rest[:1]
	}
	return c.Conn.Write(b)
}

func TestUnsentRequestTakesNoID(t *testing.T) {
	t.Parallel()
	routertest.Run(t, routertest.Config{}, func(t *testing.T, c *routertest.Cluster) {
		ids := make(chan string, 4)
		cfg := client.Config{Realm: routertest.Realm, Serialization: wamp.JSON, Addresses: []string{"tcp://" + c.Address(0)}}
		cfg.NetDial = func(ctx context.Context, network, address string) (net.Conn, error) {
			conn, err := c.NetDial(ctx, network, address)
			return narrowConn{conn, ids}, err
		}
		caller := dial(t, cfg)
		for _, size := range []int{1, 1, 5000, 1} {
			_, _ = caller.Call(within(t), "absent", strings.Repeat("a", size))
		}
		expectEvents(t, ids, "1", "2", "3")
	})
}
