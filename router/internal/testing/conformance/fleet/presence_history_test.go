package fleet_test

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/testing/must"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/routertest"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
)

// announceWith logs a device in at a router, where it leaves the testament "offline" and publishes "online" with the options.
func announceWith(t *testing.T, c *routertest.Cluster, at int, options map[string]any) *wamptest.Client {
	t.Helper()
	device := must.Value(logIn(t, c, at, "d1", "all"))
	leaveTestament(device, status, options, "offline")
	must.Value(device.Publish(status, options, "online"))
	return device
}

// The device's first router publishes the testament while it is out of reach, later than the new session's event.
func TestNoSubscriberGetsTheTestamentOfAReturningRouterLast(t *testing.T) {
	t.Parallel()
	for name, fault := range outOfReach {
		withAndWithoutRetain(t, name, func(t *testing.T, c *routertest.Cluster, options map[string]any) {
			admitAll(c, 2)
			var resuming []*watcher
			for i := range c.Size() {
				resuming = append(resuming, watchFrom(c, i, status, ""))
			}
			old := announceWith(t, c, 0, options)
			time.Sleep(time.Second)
			fault.begin(c)
			time.Sleep(3 * time.Second)
			announceWith(t, c, 1, options)
			time.Sleep(time.Second)
			old.Kill()
			time.Sleep(time.Second)
			fault.end(c)
			time.Sleep(6 * time.Second)
			for i, w := range resuming {
				connected := w.read()
				if connected.last() != "online" || connected.gap {
					t.Errorf("the subscriber at router %d got %+v, want online last and no gap notice", i, connected)
				}
				replayed := watchFrom(c, i, status, connected.firstPosition).read()
				if replayed.last() != "online" || replayed.gap {
					t.Errorf("the replay at router %d is %+v, want online last and no gap notice", i, replayed)
				}
			}
		})
	}
}

func TestNewRouterReplaysATestamentThatWasTrueAtItsTime(t *testing.T) {
	t.Parallel()
	for name, end := range map[string]func(*routertest.Cluster, *wamptest.Client){
		"the connection ends": func(_ *routertest.Cluster, old *wamptest.Client) { old.Kill() },
		"the router is lost":  func(c *routertest.Cluster, _ *wamptest.Client) { c.Kill(0) },
	} {
		for _, retain := range []bool{true, false} {
			t.Run(fmt.Sprint(name, ", retain: ", retain), func(t *testing.T) {
				routertest.Run(t, threeRouters("AllSides", fleetRealm+statusHistory), func(t *testing.T, c *routertest.Cluster) {
					admitAll(c, 1)
					options := map[string]any{"retain": retain}
					start := watchFrom(c, 1, status, "").read().firstPosition
					old := announceWith(t, c, 0, options)
					time.Sleep(time.Second)
					end(c, old)
					time.Sleep(5 * time.Second)
					announceWith(t, c, 1, options)
					c.Restart(2)
					time.Sleep(time.Second)
					got := watchFrom(c, 2, status, start).read().states
					if want := []any{"online", "offline", "online"}; !slices.Equal(got, want) {
						t.Errorf("the replay is %v, want %v", got, want)
					}
				})
			})
		}
	}
}

// The history still holds an event of the newer session, which must not count as a reconnect of the older one.
func TestNewRouterReplaysATestamentThatFollowsAClosedNewerSession(t *testing.T) {
	t.Parallel()
	routertest.Run(t, threeRouters("AllSides", fleetRealm+statusHistory), func(t *testing.T, c *routertest.Cluster) {
		admitAll(c, 1)
		start := watchFrom(c, 1, status, "").read().firstPosition
		older := announceWith(t, c, 0, map[string]any{})
		time.Sleep(time.Second)
		announceWith(t, c, 1, map[string]any{}).Kill()
		time.Sleep(5 * time.Second)
		older.Kill()
		time.Sleep(time.Second)
		c.Restart(2)
		time.Sleep(time.Second)
		got := watchFrom(c, 2, status, start).read().states
		if want := []any{"online", "online", "offline", "offline"}; !slices.Equal(got, want) {
			t.Errorf("the replay is %v, want %v", got, want)
		}
	})
}
