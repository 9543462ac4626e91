package goclient_test

import (
	"context"
	"net"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/router/client"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/routertest"
)

func TestSlowFirstAddress(t *testing.T) {
	for name, test := range map[string]struct {
		delay, redialAfter time.Duration
		want               int
	}{
		"slow":        {delay: 3 * time.Second, want: 0},
		"dead":        {delay: time.Hour, want: 1},
		"RedialAfter": {delay: 3 * time.Second, redialAfter: time.Second, want: 1},
	} {
		t.Run(name, func(t *testing.T) {
			routertest.Run(t, routertest.Config{Replicas: 2}, func(t *testing.T, c *routertest.Cluster) {
				cfg := virtual(c, 0, 1)
				cfg.RedialAfter = test.redialAfter
				cfg.NetDial = delayed(c, 0, test.delay)
				if got := dial(t, cfg).Session().Address; got != cfg.Addresses[test.want] {
					t.Errorf("connected to %s", got)
				}
			})
		})
	}
}

// delayed returns a Config.NetDial whose connections to one router take a while.
func delayed(c *routertest.Cluster, router int, delay time.Duration) func(context.Context, string, string) (net.Conn, error) {
	return func(ctx context.Context, network, address string) (net.Conn, error) {
		if address == c.Address(router) {
			select {
			case <-time.After(delay):
			case <-ctx.Done():
				return nil, ctx.Err()
			}
		}
		return c.NetDial(ctx, network, address)
	}
}

func TestSpread(t *testing.T) {
	routertest.Run(t, routertest.Config{Replicas: 3}, func(t *testing.T, c *routertest.Cluster) {
		cfg := virtual(c, 0, 1, 2)
		cfg.Spread = true
		cfg.NetDial = delayed(c, 2, time.Hour)
		used := map[string]int{}
		for range 40 {
			began := time.Now()
			used[dial(t, cfg).Session().Address]++
			if took := time.Since(began); took > time.Second {
				t.Errorf("a dead address delayed the client by %v", took)
			}
		}
		if len(used) != 2 {
			t.Errorf("sessions by address: %v", used)
		}
	})
}

func TestTimeoutInTheCrossbarDialect(t *testing.T) {
	routertest.Run(t, routertest.Config{Documents: routertest.OpenRealm + "  dialect: Crossbar\n"}, func(t *testing.T, c *routertest.Cluster) {
		register(t, dial(t, virtual(c, 0)), "hangs", hang)
		began := time.Now()
		_, err := dial(t, virtual(c, 0)).Call(t.Context(), "hangs", client.Options{"timeout": 1500 * time.Millisecond})
		if took := time.Since(began); err == nil || took.Round(time.Second) != 2*time.Second {
			t.Errorf("%v after %v", err, took)
		}
	})
}
