package goclient_test

import (
	"bytes"
	"context"
	"errors"
	"net"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/internal/testing/testrun"
	"github.com/wamp-operator/wamp-operator/router/client"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/routertest"
)

// virtual returns the configuration of a client of the given routers, which run in virtual time.
func virtual(c *routertest.Cluster, routers ...int) client.Config {
	cfg := client.Config{Realm: routertest.Realm, NetDial: c.NetDial}
	for _, i := range routers {
		cfg.Addresses = append(cfg.Addresses, "ws://"+c.Address(i)+"/ws")
	}
	return cfg
}

func TestCallerFindsADeadRouter(t *testing.T) {
	for name, test := range map[string]struct {
		setting, want time.Duration
	}{
		"default":         {0, 2 * time.Second},
		"setting":         {8 * time.Second, 8 * time.Second},
		"keep-alive only": {-1, 30 * time.Second},
	} {
		t.Run(name, func(t *testing.T) {
			routertest.Run(t, routertest.Config{Replicas: 2}, func(t *testing.T, c *routertest.Cluster) {
				cfg := virtual(c, 0, 1)
				cfg.SilenceTimeout = test.setting
				caller := dial(t, cfg)
				time.Sleep(time.Second)
				c.PowerOff(0)
				began := time.Now()
				if _, err := caller.Call(t.Context(), "wamp.session.count"); !errors.Is(err, client.ErrLost) {
					t.Errorf("the open call: got error %v, want %v", err, client.ErrLost)
				}
				if _, err := caller.Call(t.Context(), "wamp.session.count"); err != nil {
					t.Errorf("the next call: unexpected error: %v", err)
				}
				if took := time.Since(began); took < test.want*9/10 || took > test.want*11/10 {
					t.Errorf("answered after %v, want about %v", took, test.want)
				}
			})
		})
	}
}

func TestIdleCalleeLeavesAFrozenRouter(t *testing.T) {
	routertest.Run(t, routertest.Config{Replicas: 3}, func(t *testing.T, c *routertest.Cluster) {
		callee := dial(t, virtual(c, 0, 1))
		register(t, callee, "com.example.echo", echo)
		caller := dial(t, virtual(c, 2))
		first := callee.Session()
		time.Sleep(time.Minute)
		if callee.Session() != first {
			t.Error("the callee left a healthy router")
		}
		c.Pause(0)
		defer c.Resume(0)
		time.Sleep(2500 * time.Millisecond)
		if _, err := caller.Call(t.Context(), "com.example.echo"); err != nil {
			t.Error(err)
		}
	})
}

// An idle Service leaves a dead router without waiting for Config.KeepAlive, even if it only subscribes or has made no request.
func TestIdleServiceLeavesADeadRouter(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	routertest.Run(t, routertest.Config{Replicas: 2}, func(t *testing.T, c *routertest.Cluster) {
		subscriber := newService(c, "subscriber", 0, 1)
		subscriber.Subscribe("com.example.news", func(*client.Event) {})
		services := []*client.Service{subscriber, newService(c, "caller", 0, 1)}
		for _, service := range services {
			startService(t, service)
		}
		for _, service := range services {
			first := service.Client().Session()
			time.Sleep(time.Minute)
			if service.Client().Session() != first {
				t.Errorf("%s left a healthy router", service.Instance())
			}
			router := slices.Index(virtual(c, 0, 1).Addresses, first.Address)
			c.Pause(router)
			time.Sleep(3 * time.Second)
			if now := service.Client().Session(); now.ID == 0 || now.Address == first.Address {
				t.Errorf("%s has the session %+v, want a session at another router", service.Instance(), now)
			}
			c.Resume(router)
			time.Sleep(time.Minute)
		}
	})
}

// unannouncedConn hides the feature x_heartbeats in WELCOME.
type unannouncedConn struct{ net.Conn }

func (c unannouncedConn) Read(b []byte) (int, error) {
	n, err := c.Conn.Read(b)
	copy(b, bytes.ReplaceAll(b[:n], []byte("x_heartbeats"), []byte("x_irrelevant")))
	return n, err
}

// The client stays with a silent router that announces no heartbeats, whatever its version, because that router may just be busy.
func TestSilenceWithoutHeartbeatsKeepsTheSession(t *testing.T) {
	routertest.Run(t, routertest.Config{}, func(t *testing.T, c *routertest.Cluster) {
		cfg := virtual(c, 0)
		cfg.NetDial = func(ctx context.Context, network, address string) (net.Conn, error) {
			nc, err := c.NetDial(ctx, network, address)
			return unannouncedConn{nc}, err
		}
		callee := dial(t, cfg)
		register(t, callee, "com.example.echo", echo)
		first := callee.Session()
		c.Pause(0)
		defer c.Resume(0)
		time.Sleep(10 * time.Second)
		if callee.Session() != first {
			t.Error("the client left the router")
		}
	})
}

// The client starts further connection attempts while one hangs. One address leads to several routers, as a Kubernetes Service
// does, and the first two attempts go to a dead router.
func TestHangingConnectIsOvertaken(t *testing.T) {
	routertest.Run(t, routertest.Config{}, func(t *testing.T, c *routertest.Cluster) {
		var attempts atomic.Int32
		cfg := virtual(c, 0)
		cfg.NetDial = func(ctx context.Context, network, address string) (net.Conn, error) {
			if attempts.Add(1) <= 2 {
				<-ctx.Done()
				return nil, ctx.Err()
			}
			return c.NetDial(ctx, network, address)
		}
		began := time.Now()
		dial(t, cfg)
		if took := time.Since(began); took > 1200*time.Millisecond {
			t.Errorf("connected after %v, want at most 1.2 s", took)
		}
	})
}

// slowConn passes 10 kB a second in each direction.
type slowConn struct{ net.Conn }

const (
	slowPiece    = 1000
	slowInterval = 100 * time.Millisecond
)

func (c slowConn) Read(b []byte) (int, error) {
	n, err := c.Conn.Read(b[:min(len(b), slowPiece)])
	time.Sleep(slowInterval * time.Duration(n) / slowPiece)
	return n, err
}

func (c slowConn) Write(b []byte) (int, error) {
	written := 0
	for written < len(b) {
		n, err := c.Conn.Write(b[written:min(len(b), written+slowPiece)])
		written += n
		if err != nil {
			return written, err
		}
		time.Sleep(slowInterval * time.Duration(n) / slowPiece)
	}
	return written, nil
}

// A client on a slow connection keeps its session. Its ping waits 7 s behind a large argument, and the pong waits as long behind
// the result.
func TestSlowLineKeepsItsSession(t *testing.T) {
	routertest.Run(t, routertest.Config{}, func(t *testing.T, c *routertest.Cluster) {
		register(t, dial(t, virtual(c, 0)), "com.example.echo", echo)
		cfg := virtual(c, 0)
		cfg.NetDial = func(ctx context.Context, network, address string) (net.Conn, error) {
			nc, err := c.NetDial(ctx, network, address)
			return slowConn{nc}, err
		}
		if _, err := dial(t, cfg).Call(t.Context(), "com.example.echo", make([]byte, 70_000)); err != nil {
			t.Error(err)
		}
	})
}

func TestLongRoundTripKeepsItsSession(t *testing.T) {
	routertest.Run(t, routertest.Config{}, func(t *testing.T, c *routertest.Cluster) {
		c.Net.SetDelay(time.Second, 0)
		callee := dial(t, virtual(c, 0))
		first := callee.Session()
		register(t, callee, "com.example.echo", echo)
		time.Sleep(time.Minute)
		if callee.Session() != first {
			t.Error("the client reconnected, want it to keep its session")
		}
	})
}

// A client stays with a router that reads its ping late. The ping follows 200 events, which take 20 s at the router's rate limit.
func TestBusyRouterKeepsItsClient(t *testing.T) {
	limited := routertest.Config{Configure: func(_ int, c *v1alpha1.RouterConfiguration) { c.Limits.MessagesPerSecond = new(int32(10)) }}
	routertest.Run(t, limited, func(t *testing.T, c *routertest.Cluster) {
		publisher := dial(t, virtual(c, 0))
		began := time.Now()
		for range 200 {
			if err := publisher.Publish(t.Context(), "com.example.topic"); err != nil {
				t.Fatal(err)
			}
		}
		if _, err := publisher.Call(t.Context(), "wamp.session.count"); err != nil {
			t.Error(err)
		}
		if took := time.Since(began); took < 10*time.Second {
			t.Errorf("the rate limit held the call for only %v", took)
		}
	})
}
