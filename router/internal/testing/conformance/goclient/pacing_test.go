package goclient_test

import (
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/router/client"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/routertest"
)

// outage connects a service to the routers, and can fail and record its attempts.
type outage struct {
	cluster *routertest.Cluster
	// failure replaces each attempt while down is true.
	failure func(ctx context.Context, address string) (net.Conn, error)
	down    atomic.Bool

	mu       sync.Mutex
	attempts []failedAttempt
}

type failedAttempt struct {
	address string
	at      time.Time
}

func refuseConnection(context.Context, string) (net.Conn, error) {
	return nil, errors.New("connection refused")
}

func dropPackets(ctx context.Context, _ string) (net.Conn, error) {
	<-ctx.Done()
	return nil, ctx.Err()
}

// service returns a service that has the addresses of the routers, and otherwise the configuration of the environment.
func (o *outage) service(configure func(*client.Config), routers ...int) *client.Service {
	return client.NewService(func(cfg *client.Config) {
		cfg.Addresses = virtual(o.cluster, routers...).Addresses
		cfg.NetDial = o.dial
		cfg.OnError = func(error) {}
		if configure != nil {
			configure(cfg)
		}
	})
}

func (o *outage) dial(ctx context.Context, network, address string) (net.Conn, error) {
	if !o.down.Load() {
		return o.cluster.NetDial(ctx, network, address)
	}
	o.mu.Lock()
	o.attempts = append(o.attempts, failedAttempt{address, time.Now()})
	o.mu.Unlock()
	return o.failure(ctx, address)
}

// attemptsDuring sleeps for d, and returns the attempts that have failed from the start of that time.
func (o *outage) attemptsDuring(d time.Duration) []failedAttempt {
	start := time.Now()
	time.Sleep(d)
	o.mu.Lock()
	defer o.mu.Unlock()
	return slices.DeleteFunc(slices.Clone(o.attempts), func(attempt failedAttempt) bool { return attempt.at.Before(start) })
}

// runInBackground runs a service until the test ends, and does not wait until it is ready.
func runInBackground(t *testing.T, service *client.Service) {
	var running sync.WaitGroup
	t.Cleanup(running.Wait)
	running.Go(func() {
		if err := service.Run(t.Context()); err != nil {
			t.Error(err)
		}
	})
}

func TestMaxBackoffLimitsTheAttemptsDuringAnOutage(t *testing.T) {
	t.Setenv("WAMP_MAX_BACKOFF", "30")
	failures := map[string]func(context.Context, string) (net.Conn, error){"refused": refuseConnection, "dropped": dropPackets}
	for name, failure := range failures {
		for _, wasConnected := range []bool{false, true} {
			t.Run(fmt.Sprintf("%s, was connected %t", name, wasConnected), func(t *testing.T) {
				routertest.Run(t, routertest.Config{}, func(t *testing.T, c *routertest.Cluster) {
					o := &outage{cluster: c, failure: failure}
					o.down.Store(!wasConnected)
					service := o.service(nil, 0, 0, 0, 0, 0)
					runInBackground(t, service)
					if wasConnected {
						receive(t, service.Ready())
					}
					o.down.Store(true)
					c.Kill(0)
					time.Sleep(2 * time.Minute)
					if n := len(o.attemptsDuring(5 * time.Minute)); n < 7 || n > 25 {
						t.Errorf("%d attempts in five minutes, want 7 to 25", n)
					}

					c.Start(0)
					o.down.Store(false)
					time.Sleep(41 * time.Second)
					if service.Client().Session().ID == 0 {
						t.Error("not connected 41 s after the outage")
					}
				})
			})
		}
	}
}

func TestServiceRetriesEachSecondUnlessTheVariableApplies(t *testing.T) {
	for name, test := range map[string]struct {
		variable  string
		configure func(*client.Config)
	}{
		"no variable":     {},
		"the option wins": {"30", func(cfg *client.Config) { cfg.MaxBackoff = time.Second }},
	} {
		t.Run(name, func(t *testing.T) {
			t.Setenv("WAMP_MAX_BACKOFF", test.variable)
			routertest.Run(t, routertest.Config{}, func(t *testing.T, c *routertest.Cluster) {
				o := &outage{cluster: c, failure: refuseConnection}
				o.down.Store(true)
				runInBackground(t, o.service(test.configure, 0))
				if n := len(o.attemptsDuring(time.Minute)); n < 60 {
					t.Errorf("%d attempts in a minute, want at least 60", n)
				}
			})
		})
	}
}

func TestClientWithMaxBackoffLeavesItsRouterAtOnceAfterAnOutage(t *testing.T) {
	t.Setenv("WAMP_MAX_BACKOFF", "30")
	for name, test := range map[string]struct {
		session time.Duration
		end     func(*routertest.Cluster, int)
	}{
		"planned stop": {2 * time.Second, func(c *routertest.Cluster, router int) { <-c.Drain(router) }},
		"crash":        {31 * time.Second, (*routertest.Cluster).Kill},
	} {
		t.Run(name, func(t *testing.T) {
			routertest.Run(t, routertest.Config{Replicas: 2}, func(t *testing.T, c *routertest.Cluster) {
				o := &outage{cluster: c, failure: refuseConnection}
				service := o.service(nil, 0, 1)
				startService(t, service)
				router := func() int { return slices.Index(virtual(c, 0, 1).Addresses, service.Client().Session().Address) }

				// Only the outage of a client that was connected leaves a long back-off behind.
				o.down.Store(true)
				crashed := router()
				c.Kill(crashed)
				c.Start(crashed)
				time.Sleep(2 * time.Minute)
				o.down.Store(false)
				if _, err := service.Client().Call(within(t), "wamp.session.count"); err != nil {
					t.Fatal(err)
				}
				time.Sleep(test.session)

				first := service.Client().Session()
				test.end(c, router())
				time.Sleep(time.Second)
				if now := service.Client().Session(); now.ID == 0 || now.ID == first.ID {
					t.Errorf("session a second after the router's end = %+v, want a new one", now)
				}
			})
		})
	}
}

func TestShortSessionsDoNotResetTheBackoff(t *testing.T) {
	t.Setenv("WAMP_MAX_BACKOFF", "30")
	routertest.Run(t, routertest.Config{}, func(t *testing.T, c *routertest.Cluster) {
		o := &outage{cluster: c, failure: func(ctx context.Context, address string) (net.Conn, error) {
			conn, err := c.NetDial(ctx, "tcp", address)
			if err == nil {
				time.AfterFunc(3*time.Second, func() { _ = conn.Close() })
			}
			return conn, err
		}}
		o.down.Store(true)
		runInBackground(t, o.service(nil, 0))
		time.Sleep(2 * time.Minute)
		if n := len(o.attemptsDuring(3 * time.Minute)); n < 5 || n > 11 {
			t.Errorf("%d sessions in three minutes, want 5 to 11", n)
		}
	})
}
