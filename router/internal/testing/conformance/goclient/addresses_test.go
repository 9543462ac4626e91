package goclient_test

import (
	"context"
	"net"
	"slices"
	"syscall"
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
		"slow":        {delay: 1900 * time.Millisecond, want: 0},
		"dead":        {delay: time.Hour, want: 1},
		"RedialAfter": {delay: 3 * time.Second, redialAfter: time.Second, want: 1},
	} {
		t.Run(name, func(t *testing.T) {
			routertest.Run(t, routertest.Config{Replicas: 2}, func(t *testing.T, c *routertest.Cluster) {
				cfg := virtual(c, 0, 1)
				cfg.RedialAfter = test.redialAfter
				cfg.NetDial = delayed(c, 0, test.delay)
				if got := dial(t, cfg).Session().Address; got != cfg.Addresses[test.want] {
					t.Errorf("connected to %s, want %v", got, cfg.Addresses[test.want])
				}
			})
		})
	}
}

func TestDeadAddressesCostLittle(t *testing.T) {
	for name, test := range map[string]struct {
		addresses      []string
		deadline, want time.Duration
	}{
		"one":                           {[]string{"dead"}, time.Minute, 2 * time.Second},
		"short deadline":                {[]string{"dead"}, time.Second, 500 * time.Millisecond},
		"two":                           {[]string{"dead", "dead"}, 5 * time.Second, 3500 * time.Millisecond},
		"a dead and a refusing address": {[]string{"dead", "refusing"}, time.Minute, 2 * time.Second},
	} {
		t.Run(name, func(t *testing.T) {
			routertest.Run(t, routertest.Config{}, func(t *testing.T, c *routertest.Cluster) {
				cfg := virtual(c, 0)
				for i, host := range test.addresses {
					cfg.Addresses = slices.Insert(cfg.Addresses, i, "ws://"+host+":80/ws")
				}
				cfg.NetDial = func(ctx context.Context, network, address string) (net.Conn, error) {
					switch address {
					case "dead:80":
						<-ctx.Done()
						return nil, ctx.Err()
					case "refusing:80":
						return nil, syscall.ECONNREFUSED
					}
					return c.NetDial(ctx, network, address)
				}
				ctx, cancel := context.WithTimeout(t.Context(), test.deadline)
				defer cancel()
				began := time.Now()
				connected, err := client.Dial(ctx, cfg)
				if err != nil {
					t.Fatal(err)
				}
				defer connected.Close()
				if took := time.Since(began); took.Round(100*time.Millisecond) != test.want {
					t.Errorf("connecting took %v, want %v", took, test.want)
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
				t.Errorf("a dead address delayed the client by %v, want at most 1 s", took)
			}
		}
		if len(used) != 2 {
			t.Errorf("sessions by address: %v, want 2 addresses", used)
		}
	})
}

func TestTimeoutInTheCrossbarDialect(t *testing.T) {
	routertest.Run(t, routertest.Config{Documents: routertest.OpenRealm + "  dialect: Crossbar\n"}, func(t *testing.T, c *routertest.Cluster) {
		register(t, dial(t, virtual(c, 0)), "hangs", hang)
		began := time.Now()
		_, err := dial(t, virtual(c, 0)).Call(t.Context(), "hangs", client.Options{"timeout": 1500 * time.Millisecond})
		if took := time.Since(began); err == nil || took.Round(time.Second) != 2*time.Second {
			t.Errorf("the call ended with error %v after %v, want an error after 2 s", err, took)
		}
	})
}
