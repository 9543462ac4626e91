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

// startTestament leaves the testament "offline", and does not wait for the result.
func startTestament(device *wamptest.Client, options map[string]any) {
	payload := wamp.MustPayload(wamp.MessagePack, []any{status, []any{"offline"}, map[string]any{}}, map[string]any{"publish_options": options})
	device.Start(&wamp.Message{Type: wamp.Call, URI: "wamp.session.add_testament", Dict: wamp.MustDict(wamp.MessagePack, map[string]any{}), Payload: payload})
}

// enter leaves the testament "offline" and publishes "online". It does not wait for the testament's result, as many programs do not.
func enter(device *wamptest.Client, options map[string]any) *wamptest.Client {
	startTestament(device, options)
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

// The client gets no pings, so the checks for its siblings depend on the keep-alive setting of its connection.
func TestHealthyClientOutlastsSiblingsThatStartTogether(t *testing.T) {
	t.Parallel()
	routertest.Run(t, routertest.Config{Replicas: 2}, func(t *testing.T, c *routertest.Cluster) {
		host := c.ClientHost("10.9.0.1")
		host.ShowAcknowledgements()
		conn := c.DialFrom(host, "rs://"+c.Address(0), wamp.MessagePack)
		first := enter(must.Value(wamptest.Enter(t, conn, wamptest.Hello(routertest.Realm, wamp.MessagePack), nil)), map[string]any{})
		seen := watch(c, 0, status)
		second, third, fourth := c.Join(1), c.Join(1), c.Join(1)
		leaveTestament(second, status, map[string]any{}, "offline")
		// The next probe is answered in a second. The last sibling starts after that, but before the router has noticed.
		startTestament(third, map[string]any{})
		time.Sleep(time.Second + 10*time.Millisecond)
		startTestament(fourth, map[string]any{})
		time.Sleep(10 * time.Second)
		if got := seen(); len(got) > 0 {
			t.Fatalf("events = %v, want no testament", got)
		}
		must.Value(first.Call("wamp.session.count"))
	})
}

// A worker that blocks answers no ping.
func TestSilentSessionStaysOnlyBesideAnotherInstanceWithAnotherTestament(t *testing.T) {
	t.Parallel()
	for name, x := range map[string]struct {
		instance, testament string
		want                []any
	}{
		"another name and message": {"w2", "w2 is down", nil},
		"another name":             {"w2", "w1 is down", []any{"w1 is down"}},
		"another message":          {"w1", "w1 is down again", []any{"w1 is down"}},
		"no name":                  {"", "w1 is down again", []any{"w1 is down"}},
	} {
		t.Run(name, func(t *testing.T) {
			routertest.Run(t, routertest.Config{Replicas: 2}, func(t *testing.T, c *routertest.Cluster) {
				named := func(instance string) map[string]any {
					return map[string]any{"authextra": map[string]any{"instance": instance}}
				}
				host := c.ClientHost("10.9.0.1")
				hello := wamptest.Hello(routertest.Realm, wamp.MessagePack)
				details := named("w1")
				details["roles"] = map[string]any{"caller": map[string]any{}}
				hello.Dict = wamp.MustDict(wamp.MessagePack, details)
				worker := must.Value(wamptest.Enter(t, c.DialFrom(host, "ws://"+c.Address(0)+"/ws", wamp.MessagePack), hello, nil))
				leaveTestament(worker, status, map[string]any{}, "w1 is down")
				seen := watch(c, 1, status)
				host.Pause()
				defer host.Resume()
				time.Sleep(time.Second)
				leaveTestament(c.JoinWith(1, named(x.instance)), status, map[string]any{}, x.testament)
				if got := seen(); !slices.Equal(got, x.want) {
					t.Errorf("events = %v, want %v", got, x.want)
				}
			})
		})
	}
}
