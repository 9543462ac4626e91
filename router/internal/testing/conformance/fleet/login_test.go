package fleet_test

import (
	"fmt"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/testing/must"
	"github.com/wamp-operator/wamp-operator/internal/testing/testrun"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/routertest"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
	"github.com/wamp-operator/wamp-operator/router/transport"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// provideInTurn registers a procedure that works on one call after the other, and returns its count of calls.
func provideInTurn(c *routertest.Cluster, uri string, each time.Duration, answer func(*wamptest.Message) any) *atomic.Int64 {
	callee := c.Join(2)
	var asked atomic.Int64
	var free time.Time
	must.Value(callee.Register(uri, nil, func(m *wamptest.Message) {
		asked.Add(1)
		if free.Before(time.Now()) {
			free = time.Now()
		}
		free = free.Add(each)
		time.AfterFunc(time.Until(free), func() { callee.Yield(m, answer(m)) })
	}))
	return &asked
}

// together runs f for n devices at once, and returns how many failed and how long all took.
func together(n int, f func(device int) error) (failed int64, took time.Duration) {
	var all sync.WaitGroup
	var failures atomic.Int64
	began := time.Now()
	for i := range n {
		all.Go(func() {
			if f(i) != nil {
				failures.Add(1)
			}
		})
	}
	all.Wait()
	return failures.Load(), time.Since(began)
}

func storm(t *testing.T, c *routertest.Cluster, devices int) (failed int64, took time.Duration) {
	conns := connect(c, devices)
	return together(devices, func(i int) error {
		_, err := wamptest.LogIn(t, conns[i], routertest.Realm, wamptest.WithTicket(fmt.Sprint("d", i), "all"))
		return err
	})
}

// connect opens the connections of the devices sequentially, since the backlog of a listener is short.
func connect(c *routertest.Cluster, devices int) (conns []transport.Conn) {
	for i := range devices {
		conns = append(conns, c.Dial(i, wamp.JSON))
	}
	return conns
}

func TestDevicesLogInAtTheSpeedOfTheAuthenticator(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	t.Parallel()
	const devices, each = 300, 50 * time.Millisecond // All logins together take longer than the handshake timeout.
	routertest.Everywhere(t, routertest.Config{Documents: fleetRealm}, func(t *testing.T, c *routertest.Cluster) {
		asked := provideInTurn(c, "auth.login", each, ticketOf)
		if failed, took := storm(t, c, devices); failed > 0 || asked.Load() != devices || took > devices*each+time.Second {
			t.Errorf("%d logins failed and the authenticator got %d calls in %v, want no failure and one call per device at full speed", failed, asked.Load(), took)
		}
	})
}

// A declared queue timeout lets all devices of a login storm log in through an authenticator with a cache. The declaration is
// needed because no router gets enough answers to detect the backlog, and the authenticator also finishes lookups that have timed
// out.
func TestDeclaredLimitsEndAStormBehindACache(t *testing.T) {
	t.Parallel()
	const devices, each = 40, time.Second
	const work = devices / 2 * each // Only half of the devices need a lookup, because the rest are cached.
	documents := fleetRealm + routertest.Procedure("auth.login", "queue: {timeout: 2s}")
	routertest.Run(t, routertest.Config{Replicas: 3, Documents: documents}, func(t *testing.T, c *routertest.Cluster) {
		began := time.Now()
		var free time.Duration
		callee := c.Join(2)
		callee.On(wamp.Interrupt, ignore)
		must.Value(callee.Register("auth.login", map[string]any{"concurrency": 1}, func(m *wamptest.Message) {
			if ticketOf(m) == "cached" {
				callee.Yield(m, "all")
				return
			}
			free = max(free, time.Since(began)) + each
			time.AfterFunc(free-time.Since(began), func() { callee.Yield(m, "all") })
		}))
		failed, took := together(devices, func(i int) error {
			for {
				_, err := logIn(t, c, i, fmt.Sprint("d", i), []string{"cached", "stored"}[i%2])
				if err == nil || time.Since(began) > 2*work {
					return err
				}
				time.Sleep(time.Second)
			}
		})
		if failed > 0 || took > work*5/4 {
			t.Errorf("%d devices have not logged in after %v, want 0 within %v", failed, took, work*5/4)
		}
	})
}

func TestSlowAuthenticatorWithoutAQueueGetsManyCalls(t *testing.T) {
	t.Parallel()
	const each = 2 * time.Second
	routertest.Run(t, routertest.Config{Documents: fleetRealm}, func(t *testing.T, c *routertest.Cluster) {
		callee := c.Join(0)
		must.Value(callee.Register("auth.login", nil, func(m *wamptest.Message) { time.AfterFunc(each, func() { callee.Yield(m, "all") }) }))
		if failed, took := storm(t, c, 200); failed > 0 || took > 5*each {
			t.Errorf("%d log-ins failed in %v, want 0 within %v", failed, took, 5*each)
		}
	})
}

func TestAuthenticatorThatNeverAnswersRefusesAllInTime(t *testing.T) {
	t.Parallel()
	routertest.Run(t, routertest.Config{Documents: fleetRealm}, func(t *testing.T, c *routertest.Cluster) {
		must.Value(c.Join(0).Register("auth.login", nil, ignore))
		if failed, took := storm(t, c, 100); failed != 100 || took > 11*time.Second {
			t.Errorf("%d log-ins failed in %v, want 100 within 11 s", failed, took)
		}
	})
}

func TestAuthenticatorIsNotAskedForClientsThatHaveGone(t *testing.T) {
	t.Parallel()
	routertest.Run(t, routertest.Config{Documents: fleetRealm}, func(t *testing.T, c *routertest.Cluster) {
		asked := provideInTurn(c, "auth.login", 100*time.Millisecond, ticketOf)
		conns := connect(c, 200)
		together(len(conns), func(i int) error {
			conn := conns[i]
			defer conn.Abort()
			_ = conn.Send(wamptest.HelloWith(routertest.Realm, wamp.JSON, map[string]any{"authid": fmt.Sprint("d", i), "authmethods": []string{"ticket"}}))
			wamptest.Read(t, conn)
			_ = conn.Send(&wamp.Message{Type: wamp.Authenticate, Text: "all", Dict: wamp.Dict{Format: wamp.JSON}})
			time.Sleep(50 * time.Millisecond)
			return nil
		})
		must.Value(logIn(t, c, 0, "patient", "all"))
		if asked.Load() > 20 {
			t.Errorf("the authenticator got %d calls, want at most 20", asked.Load())
		}
	})
}

func TestDevicesRegisterAtTheSpeedOfTheAuthorizer(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	t.Parallel()
	const devices, procedures = 30, 20
	routertest.Everywhere(t, routertest.Config{Documents: fleetRealm}, func(t *testing.T, c *routertest.Cluster) {
		admitAll(c, 0)
		asked := provideInTurn(c, "auth.authorize", 20*time.Millisecond, func(*wamptest.Message) any { return true })
		failed, _ := together(devices*procedures, startAll(t, c, devices, func(d *wamptest.Client, i int) error {
			_, err := d.Register(fmt.Sprint("device.p", i), nil, ignore)
			return err
		}))
		if failed > 0 || asked.Load() != devices*procedures {
			t.Errorf("%d registrations failed and the authorizer got %d calls, want 0 and %d", failed, asked.Load(), devices*procedures)
		}
	})
}

// startAll logs devices in, and returns a function that divides requests among them.
func startAll(t *testing.T, c *routertest.Cluster, devices int, request func(*wamptest.Client, int) error) func(int) error {
	var clients []*wamptest.Client
	for i := range devices {
		clients = append(clients, must.Value(logIn(t, c, i, fmt.Sprint("d", i), "asking")))
	}
	return func(i int) error { return request(clients[i%devices], i) }
}

func TestAuthorizerDecidesOnlyThePublicationsOfAClientThatHasGone(t *testing.T) {
	t.Parallel()
	routertest.Run(t, routertest.Config{Documents: fleetRealm}, func(t *testing.T, c *routertest.Cluster) {
		admitAll(c, 0)
		asked := provideInTurn(c, "auth.authorize", 100*time.Millisecond, func(*wamptest.Message) any { return true })
		events := c.Join(0).Listen("last.words", nil)
		device := must.Value(logIn(t, c, 0, "d", "asking"))
		for i := range 60 {
			device.StartRegister(fmt.Sprint("device.p", i), nil, ignore)
		}
		_ = device.Tell("last.words")
		time.Sleep(50 * time.Millisecond)
		device.Kill()
		wamptest.Receive(t, events)
		if asked.Load() > 20 {
			t.Errorf("the authorizer got %d calls, want at most 20", asked.Load())
		}
	})
}

func TestStoppingRouterSpreadsOnlyManyClients(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	t.Parallel()
	for sessions, spread := range map[int][2]time.Duration{10: {0, 10 * time.Millisecond}, 640: {1900 * time.Millisecond, 10 * time.Second}} {
		routertest.Run(t, routertest.Config{Replicas: 2}, func(t *testing.T, c *routertest.Cluster) {
			var clients []*wamptest.Client
			for range sessions {
				clients = append(clients, c.Join(0))
			}
			exited := c.Drain(0)
			var first sync.Once
			var began time.Time
			together(sessions, func(i int) error {
				clients[i].End()
				first.Do(func() { began = time.Now() })
				return nil
			})
			if took := time.Since(began); took < spread[0] || took > spread[1] {
				t.Errorf("%d sessions ended within %v, want between %v and %v", sessions, took, spread[0], spread[1])
			}
			<-exited
		})
	}
}
