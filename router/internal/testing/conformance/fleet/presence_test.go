package fleet_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/testing/must"
	"github.com/wamp-operator/wamp-operator/internal/testing/testrun"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/routertest"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

const status = "device.d1.status"

// statusHistory is the field of a realm that keeps a history of the devices' topics.
const statusHistory = "  eventHistory: [{uri: device., match: prefix}]\n"

var retained = map[string]any{"retain": true}

func leaveTestament(device *wamptest.Client, topic string, options map[string]any, args ...any) {
	must.Value(device.CallWith("wamp.session.add_testament", []any{topic, args, map[string]any{}}, map[string]any{"publish_options": options}))
}

// announce applies the usual presence pattern: a retained "offline" testament, followed by a retained "online" event.
func announce(device *wamptest.Client) *wamptest.Client {
	leaveTestament(device, status, retained, "offline")
	must.Value(device.Publish(status, retained, "online"))
	return device
}

func underEachPolicy(t *testing.T, test func(t *testing.T, c *routertest.Cluster)) {
	for _, policy := range policies {
		t.Run(policy, func(t *testing.T) { routertest.Run(t, threeRouters(policy, fleetRealm+statusHistory), test) })
	}
}

func TestLateTestamentDoesNotOverwriteNewerState(t *testing.T) {
	t.Parallel()
	for name, comeBack := range map[string]func(*wamptest.Client){
		"the same testament": func(d *wamptest.Client) { announce(d) },
		"another testament": func(d *wamptest.Client) {
			leaveTestament(d, status, retained, "offline", 2)
			must.Value(d.Publish(status, retained, "online"))
		},
		"no testament yet": func(d *wamptest.Client) { must.Value(d.Publish(status, retained, "online")) },
	} {
		t.Run(name, func(t *testing.T) {
			underEachPolicy(t, func(t *testing.T, c *routertest.Cluster) {
				expect := watchEverywhere(t, c)
				announce(c.Join(0))
				c.PowerOff(0)
				comeBack(c.Join(1))
				expect("online")
			})
		})
	}
}

func TestTestamentOfAHalfOpenSessionDoesNotOverwriteNewerState(t *testing.T) {
	t.Parallel()
	routertest.Everywhere(t, routertest.Config{Documents: routertest.OpenRealm + statusHistory}, func(t *testing.T, c *routertest.Cluster) {
		expect := watchEverywhere(t, c)
		old := announce(c.Join(0))
		time.Sleep(time.Second)
		next := announce(c.Join(1))
		time.Sleep(3 * time.Second)
		old.Kill()
		expect("online")
		next.Kill()
		expect("offline")
	})
}

func TestTestamentOverwritesWhatIsNotTheDevicesNewerState(t *testing.T) {
	t.Parallel()
	for name, meanwhile := range map[string]func(*testing.T, *routertest.Cluster){
		"nothing":        func(*testing.T, *routertest.Cluster) {},
		"another authid": func(t *testing.T, c *routertest.Cluster) { announce(must.Value(logIn(t, c, 1, "other", "all"))) },
		"a session that has ended": func(_ *testing.T, c *routertest.Cluster) {
			visitor := c.Join(1)
			must.Value(visitor.Publish(status, retained, "maintenance"))
			visitor.Kill()
			time.Sleep(3 * time.Second)
		},
	} {
		t.Run(name, func(t *testing.T) {
			routertest.Run(t, threeRouters("AllSides", fleetRealm+statusHistory), func(t *testing.T, c *routertest.Cluster) {
				admitAll(c, 2)
				expect := watchEverywhere(t, c)
				announce(c.Join(0))
				meanwhile(t, c)
				c.Kill(0)
				expect("offline")
			})
		})
	}
}

// A session that has answered the pings of newer sessions with the same login keeps its testament, whatever their instance names
// and testaments are. It crashes after they have published their state.
func TestTestamentBesideSiblings(t *testing.T) {
	t.Parallel()
	type worker struct{ instance, testament string }
	first := worker{"w1", "w1 is down"}
	sibling := worker{"w2", "w2 is down"}
	for name, later := range map[string][]worker{
		"another name and message": {sibling},
		"another name":             {{"w1b", first.testament}},
		"another message":          {{"w1", "w1 is down again"}},
		"no name":                  {{"", "w1 is down again"}},
		"two siblings":             {sibling, {"w1", "w1 is down again"}},
	} {
		for _, stateFirst := range []bool{false, true} {
			t.Run(fmt.Sprint(name, ", state first: ", stateFirst), func(t *testing.T) {
				routertest.Run(t, routertest.Config{Replicas: 2, Documents: routertest.OpenRealm + statusHistory}, func(t *testing.T, c *routertest.Cluster) {
					start := func(at int, w worker) *wamptest.Client {
						client := c.JoinWith(at, map[string]any{"authextra": map[string]any{"instance": w.instance}})
						if stateFirst {
							must.Value(client.Publish(status, retained, "up"))
						}
						leaveTestament(client, status, retained, w.testament)
						if !stateFirst {
							must.Value(client.Publish(status, retained, "up"))
						}
						time.Sleep(time.Second)
						return client
					}
					expect := watchEverywhere(t, c)
					crashing := start(0, first)
					for _, w := range later {
						start(1, w)
					}
					seen := watch(c, 1, status)
					crashing.Kill()
					expect("up")
					if got, want := seen()[1:], []any{first.testament, "up"}; !slices.Equal(got, want) {
						t.Errorf("got %v after the crash, want %v", got, want)
					}
				})
			})
		}
	}
}

// A restarted device stays online when its old session ends. The restart changes both the instance name and the testament, so
// the device looks like a sibling.
func TestRestartedDeviceStaysOnline(t *testing.T) {
	t.Parallel()
	for name, end := range map[string]func(*routertest.Cluster, *wamptest.Client){
		"the connection ends": func(_ *routertest.Cluster, old *wamptest.Client) { old.Kill() },
		"the router is lost":  func(c *routertest.Cluster, _ *wamptest.Client) { c.PowerOff(0) },
		"one router gets the testament late": func(c *routertest.Cluster, old *wamptest.Client) {
			c.Net.Cut(c.IP(0), c.IP(2))
			time.AfterFunc(200*time.Millisecond, c.Heal)
			old.Kill()
		},
	} {
		t.Run(name, func(t *testing.T) {
			routertest.Run(t, routertest.Config{Replicas: 3, Documents: routertest.OpenRealm + statusHistory}, func(t *testing.T, c *routertest.Cluster) {
				start := func(at int) *wamptest.Client {
					device := c.JoinWith(at, map[string]any{"authextra": map[string]any{"instance": fmt.Sprint("process-", at)}})
					leaveTestament(device, status, retained, "offline", at)
					must.Value(device.Publish(status, retained, "online"))
					time.Sleep(time.Second)
					return device
				}
				expect := watchEverywhere(t, c)
				old := start(0)
				next := start(1)
				own := next.Listen(status, nil)
				end(c, old)
				expect("online")
				if len(own) != 1 {
					t.Errorf("the device got %d events, want only the testament", len(own))
				}
				for _, i := range c.Running() {
					reader := c.Join(i)
					history := must.Value(reader.Call("wamp.subscription.get_events", uint64(must.Value(reader.Subscribe(status, ignore)))))
					if text := fmt.Sprint(history.Args); strings.Count(text, "online") != 3 || strings.Count(text, "offline") != 1 {
						t.Errorf("the history at router %d is %s, want online three times and offline once", i, text)
					}
				}
				next.Kill()
				expect("offline")
			})
		})
	}
}

// Two processes of one pod have the same instance name and login, and different testaments. When the older one crashes, its
// testament is published.
func TestTestamentBesideAProcessOfTheSameInstance(t *testing.T) {
	t.Parallel()
	for name, options := range map[string]map[string]any{"retained": retained, "not retained": {}} {
		t.Run(name, func(t *testing.T) {
			routertest.Run(t, threeRouters("Majority", fleetRealm), func(t *testing.T, c *routertest.Cluster) {
				admitAll(c, 2)
				seen := watch(c, 2, "workers")
				start := func(at int, process string) *wamptest.Client {
					login := wamptest.WithTicket("worker", "all")
					login.Extra = map[string]any{"instance": "pod"}
					worker := must.Value(wamptest.LogIn(t, c.Dial(at, wamp.JSON), routertest.Realm, login))
					leaveTestament(worker, "workers", options, process+" down")
					must.Value(worker.Publish("workers", nil, process+" up"))
					time.Sleep(time.Second)
					return worker
				}
				crashing := start(0, "one")
				start(1, "two")
				crashing.Kill()
				time.Sleep(5 * time.Second)
				got := seen()
				if want := []any{"one up", "two up", "one down"}; !slices.Equal(got, want) {
					t.Errorf("events = %v, want %v", got, want)
				}
			})
		})
	}
}

// A testament that is not retained may be a message, such as "one user less", so new sessions wait for it.
func TestTestamentsThatAreNotRetained(t *testing.T) {
	t.Parallel()
	for name, x := range map[string]struct {
		before, after []string
		want          []any
	}{
		"own authid":    {[]string{"d1"}, []string{"d1"}, []any{"+", "-", "+"}},
		"shared authid": {[]string{"all", "all"}, []string{"all", "all"}, []any{"+", "+", "-", "-", "+", "+"}},
	} {
		t.Run(name, func(t *testing.T) {
			routertest.Run(t, threeRouters("Majority", fleetRealm), func(t *testing.T, c *routertest.Cluster) {
				admitAll(c, 2)
				seen := watch(c, 2, "users")
				enter := func(at int, authIDs []string) {
					for _, authID := range authIDs {
						user := must.Value(logIn(t, c, at, authID, "all"))
						leaveTestament(user, "users", map[string]any{}, "-")
						must.Value(user.Publish("users", nil, "+"))
					}
				}
				enter(0, x.before)
				time.Sleep(time.Second)
				c.Kill(0)
				enter(1, x.after)
				time.Sleep(5 * time.Second)
				if got := seen(); !slices.Equal(got, x.want) {
					t.Errorf("events = %v, want %v", got, x.want)
				}
			})
		})
	}
}

// outOfReach lists faults that make router 0 unreachable without ending it.
var outOfReach = map[string]struct{ begin, end func(*routertest.Cluster) }{
	"pause": {func(c *routertest.Cluster) { c.Pause(0) }, func(c *routertest.Cluster) { c.Resume(0) }},
	"split": {func(c *routertest.Cluster) { c.Split(0) }, (*routertest.Cluster).Heal},
}

func TestSessionThatWasDeclaredGoneIsOnlineAgain(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	t.Parallel()
	for name, fault := range outOfReach {
		for side, at := range map[string]int{"alone": 0, "in the majority": 1} {
			t.Run(name+", "+side, func(t *testing.T) {
				underEachPolicy(t, func(t *testing.T, c *routertest.Cluster) {
					expect := watchEverywhere(t, c)
					device := announce(c.Join(at))
					time.Sleep(time.Second)
					fault.begin(c)
					time.Sleep(8 * time.Second)
					fault.end(c)
					expect("online")
					must.Value(device.Call("wamp.session.count"))
					device.Kill()
					expect("offline")
				})
			})
		}
	}
}

func TestDeviceThatLeftAnUnreachableRouterStaysOnline(t *testing.T) {
	t.Parallel()
	for name, fault := range outOfReach {
		t.Run(name, func(t *testing.T) {
			underEachPolicy(t, func(t *testing.T, c *routertest.Cluster) {
				expect := watchEverywhere(t, c)
				old := announce(c.Join(0))
				time.Sleep(time.Second)
				fault.begin(c)
				time.Sleep(3 * time.Second)
				announce(c.Join(1))
				time.Sleep(time.Second)
				old.Kill()
				time.Sleep(3 * time.Second)
				fault.end(c)
				expect("online")
			})
		})
	}
}

func TestSmallerSideEndsSessionsThatCannotBeAnnouncedAgain(t *testing.T) {
	t.Parallel()
	underEachPolicy(t, func(t *testing.T, c *routertest.Cluster) {
		alone, plain, inMajority := c.Join(0), c.Join(0), c.Join(1)
		leaveTestament(alone, "gone", map[string]any{}, "alone")
		leaveTestament(inMajority, "gone", map[string]any{}, "in the majority")
		time.Sleep(time.Second)
		c.Split(0)
		time.Sleep(8 * time.Second)
		c.Heal()
		alone.End()
		time.Sleep(10 * time.Second)
		must.Value(plain.Call("wamp.session.count"))
		must.Value(inMajority.Call("wamp.session.count"))
	})
}

func TestRegistrationWaitsForTheFateOfARouter(t *testing.T) {
	t.Parallel()
	procedures := []string{"d.a", "d.b", "d.c", "d.d", "d.e", "d.f", "d.g", "d.h"} // With this many procedures, each router owns at least one.
	for name, x := range map[string]struct {
		fault func(*routertest.Cluster)
		want  string
	}{
		"killed":      {func(c *routertest.Cluster) { c.Kill(0) }, ""},
		"powered off": {func(c *routertest.Cluster) { c.PowerOff(0) }, ""},
		"back": {func(c *routertest.Cluster) {
			c.Pause(0)
			time.AfterFunc(500*time.Millisecond, func() { c.Resume(0) })
		}, wamp.ErrProcedureAlreadyExists},
	} {
		t.Run(name, func(t *testing.T) {
			underEachPolicy(t, func(t *testing.T, c *routertest.Cluster) {
				old, next := c.Join(0), c.Join(1)
				for _, uri := range procedures {
					must.Value(old.Register(uri, nil, ignore))
				}
				x.fault(c)
				together(len(procedures), func(i int) error {
					if _, err := next.Register(procedures[i], nil, ignore); wamptest.URI(err) != x.want {
						t.Errorf("registering %s: got error %v, want %q", procedures[i], err, x.want)
					}
					return nil
				})
			})
		})
	}
}

func TestGrantsOfAnEndedSessionDoNotKeepOutTheNextOne(t *testing.T) {
	t.Parallel()
	procedures := []string{"d.a", "d.b", "d.c", "d.d", "d.e", "d.f", "d.g", "d.h"} // With this many procedures, each router owns at least one.
	underEachPolicy(t, func(t *testing.T, c *routertest.Cluster) {
		old, next := c.Join(0), c.Join(1)
		c.Net.Cut(c.IP(1), c.IP(0)) // The cuts delay the owners' answers to the registrations.
		c.Net.Cut(c.IP(2), c.IP(0))
		for _, uri := range procedures {
			old.StartRegister(uri, nil, ignore)
		}
		time.Sleep(20 * time.Millisecond)
		old.Kill()
		time.Sleep(20 * time.Millisecond)
		time.AfterFunc(50*time.Millisecond, c.Heal)
		together(len(procedures), func(i int) error {
			if _, err := next.Register(procedures[i], nil, ignore); err != nil {
				t.Errorf("registering %s: %v", procedures[i], err)
			}
			return nil
		})
	})
}
