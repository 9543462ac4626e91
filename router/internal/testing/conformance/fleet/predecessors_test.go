package fleet_test

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/testing/must"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/routertest"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// enter leaves the testament "offline" and publishes "online". It does not wait for the testament's result, as many programs do not.
func enter(device *wamptest.Client, options map[string]any) *wamptest.Client {
	payload := wamp.MustPayload(wamp.MessagePack, []any{status, []any{"offline"}, map[string]any{}}, map[string]any{"publish_options": options})
	device.Start(&wamp.Message{Type: wamp.Call, URI: "wamp.session.add_testament", Dict: wamp.MustDict(wamp.MessagePack, map[string]any{}), Payload: payload})
	must.Value(device.Publish(status, options, "online"))
	return device
}

// expectEverywhere subscribes to the status topic at each router. The returned function checks all events that these subscribers
// have got, and those that a replay of the history has.
func expectEverywhere(t *testing.T, c *routertest.Cluster) func(want ...any) {
	var plain []func() []any
	for i := range c.Size() {
		plain = append(plain, watch(c, i, status))
	}
	start := watchFrom(c, 1, status, "").read().firstPosition
	return func(want ...any) {
		t.Helper()
		time.Sleep(6 * time.Second)
		for _, i := range c.Running() {
			if got := plain[i](); !slices.Equal(got, want) {
				t.Errorf("the subscriber at router %d got %v, want %v", i, got, want)
			}
			if got := watchFrom(c, i, status, start).read().states; !slices.Equal(got, want) {
				t.Errorf("the replay at router %d is %v, want %v", i, got, want)
			}
		}
	}
}

func withAndWithoutRetain(t *testing.T, name string, test func(t *testing.T, c *routertest.Cluster, options map[string]any)) {
	for _, retain := range []bool{false, true} {
		t.Run(fmt.Sprint(name, ", retain: ", retain), func(t *testing.T) {
			underEachPolicy(t, func(t *testing.T, c *routertest.Cluster) { test(t, c, map[string]any{"retain": retain}) })
		})
	}
}

func TestSilentSessionEndsBeforeItsDeviceIsOnlineAgain(t *testing.T) {
	t.Parallel()
	for name, x := range map[string]struct {
		scheme string
		at     int
	}{
		"at the same router":               {"ws", 0},
		"at another router":                {"ws", 1},
		"with a client that gets no pings": {"rs", 1},
	} {
		withAndWithoutRetain(t, name, func(t *testing.T, c *routertest.Cluster, options map[string]any) {
			expect := expectEverywhere(t, c)
			host := c.ClientHost("10.9.0.1")
			host.ShowAcknowledgements()
			conn := c.DialFrom(host, x.scheme+"://"+c.Address(0)+"/ws", wamp.MessagePack)
			enter(must.Value(wamptest.Enter(t, conn, wamptest.Hello(routertest.Realm, wamp.MessagePack), nil)), options)
			time.Sleep(time.Second)
			c.Net.Cut(host.IP(), c.IP(0))
			enter(c.Join(x.at), options)
			expect("online", "offline", "online")
			c.Heal()
		})
	}
}

func TestTestamentOfALostRouterPrecedesItsDevicesNextSession(t *testing.T) {
	t.Parallel()
	for name, lose := range map[string]func(*routertest.Cluster, int){"killed": (*routertest.Cluster).Kill, "powered off": (*routertest.Cluster).PowerOff} {
		withAndWithoutRetain(t, name, func(t *testing.T, c *routertest.Cluster, options map[string]any) {
			expect := expectEverywhere(t, c)
			enter(c.Join(0), options)
			time.Sleep(time.Second)
			lose(c, 0)
			enter(c.Join(1), options)
			expect("online", "offline", "online")
		})
	}
}

// Two clients have the same log-in, topic and testament. The retained event of the newer one follows the testament again.
func TestClientThatAnswersKeepsItsSessionAndItsTestament(t *testing.T) {
	t.Parallel()
	for name, end := range map[string]func(*routertest.Cluster, *wamptest.Client){
		"the connection ends": func(_ *routertest.Cluster, first *wamptest.Client) { first.Kill() },
		"the router is lost":  func(c *routertest.Cluster, _ *wamptest.Client) { c.Kill(0) },
	} {
		withAndWithoutRetain(t, name, func(t *testing.T, c *routertest.Cluster, options map[string]any) {
			expect := expectEverywhere(t, c)
			first := enter(c.Join(0), options)
			time.Sleep(time.Second)
			began := time.Now()
			enter(c.Join(1), options)
			if waited := time.Since(began); waited > 100*time.Millisecond {
				t.Errorf("the second client has waited %v, want only the time of a ping", waited)
			}
			time.Sleep(10 * time.Second)
			must.Value(first.Call("wamp.session.count"))
			end(c, first)
			want := []any{"online", "online", "offline"}
			if options["retain"] == true {
				want = append(want, "online")
			}
			expect(want...)
		})
	}
}

// The silent device is older than the sessions that a router pings for each authid and topic. Its testament identifies it.
func TestSilentSessionIsFoundAmongManyWithItsAuthID(t *testing.T) {
	t.Parallel()
	routertest.Run(t, routertest.Config{}, func(t *testing.T, c *routertest.Cluster) {
		host := c.ClientHost("10.9.0.1")
		conn := c.DialFrom(host, "ws://"+c.Address(0)+"/ws", wamp.MessagePack)
		old := must.Value(wamptest.Enter(t, conn, wamptest.Hello(routertest.Realm, wamp.MessagePack), nil))
		leaveTestament(old, "presence", map[string]any{}, "d0 is offline")
		for i := range 10 {
			time.Sleep(time.Millisecond)
			leaveTestament(c.Join(0), "presence", map[string]any{}, fmt.Sprintf("d%d is offline", i+1))
		}
		seen := watch(c, 0, "presence")
		c.Net.Cut(host.IP(), c.IP(0))
		leaveTestament(c.Join(0), "presence", map[string]any{}, "d0 is offline")
		if got := seen(); !slices.Equal(got, []any{"d0 is offline"}) {
			t.Errorf("events = %v, want only the testament of d0", got)
		}
		c.Heal()
	})
}
