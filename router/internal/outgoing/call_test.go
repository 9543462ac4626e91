package outgoing

import (
	"context"
	"errors"
	"log/slog"
	"net"
	"net/netip"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// A request that was never sent is repeated although its procedure is not idempotent.
func TestUnreachableService(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		client, dials := NewClient("test", netip.Addr{}), 0
		client.dialer.lookup = func(context.Context, string, string) ([]netip.Addr, error) {
			return []netip.Addr{netip.MustParseAddr("192.0.2.1"), netip.MustParseAddr("192.0.2.2")}, nil
		}
		client.dialer.dial = func(_ context.Context, _, address string) (net.Conn, error) {
			dials++
			return nil, errors.New(address + " refused")
		}
		client.SetEgress(&v1alpha1.Egress{Allow: []v1alpha1.EgressRule{{Host: "a.test"}}})
		c := &callee{cfg: &ServicesConfig{Client: client}, log: slog.New(slog.DiscardHandler)}
		c.spec.Store(&serviceSpec{url: "http://a.test", timeout: time.Second, format: jsonFormat{}, retries: 2})
		a := c.call(t.Context(), &message{uri: "a"})
		if a.error != wamp.ErrUnavailable || strings.Contains(string(a.payload.Args), "192.0") || dials != 6 {
			t.Errorf("%s %q after %d dials, want unavailable without an address after 6 dials (3 attempts at 2 addresses)", a.error, a.payload.Args, dials)
		}
	})
}
