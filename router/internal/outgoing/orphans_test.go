package outgoing

import (
	"context"
	"net"
	"net/http"
	"net/netip"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
)

func TestFewDialsOutliveTheirRequests(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var dialing atomic.Int32
		c := NewClient("test", netip.Addr{})
		defer c.Close()
		c.dialer.lookup = func(context.Context, string, string) ([]netip.Addr, error) {
			return []netip.Addr{netip.MustParseAddr("192.0.2.1")}, nil
		}
		c.dialer.dial = func(ctx context.Context, _, _ string) (net.Conn, error) {
			dialing.Add(1)
			defer dialing.Add(-1)
			<-ctx.Done()
			return nil, ctx.Err()
		}
		c.SetEgress(&v1alpha1.Egress{Allow: []v1alpha1.EgressRule{{Host: "a.test"}}})
		for round := range 2 {
			for range 100 {
				c.send(t.Context(), &target{timeout: 10 * time.Millisecond}, &request{method: http.MethodPost, url: "http://a.test"}, discardBody)
			}
			synctest.Wait()
			if n := dialing.Load(); n != maxOrphanedDials {
				t.Errorf("round %d: %d dials outlive their requests, want %d", round, n, maxOrphanedDials)
			}
			time.Sleep(connectTimeout)
		}
	})
}
