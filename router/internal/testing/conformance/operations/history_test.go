package operations_test

import (
	"encoding/json"
	"fmt"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/testing/testrun"
	"github.com/wamp-operator/wamp-operator/internal/view"
	"github.com/wamp-operator/wamp-operator/internal/view/incidents"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/routertest"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
)

// afterIncident is long enough for an incident to end, and for its calls to be counted.
const afterIncident = 40 * time.Second

func decodeAdmin[T any](t *testing.T, c *routertest.Cluster, router int, path string) *T {
	t.Helper()
	out := new(T)
	if err := json.Unmarshal([]byte(c.Admin(router, path)), out); err != nil {
		t.Fatal(err)
	}
	return out
}

// startInstance registers procedures with invoke first, which answer at once.
func startInstance(t *testing.T, c *routertest.Cluster, router int, name string, uris ...string) *wamptest.Client {
	t.Helper()
	callee := c.JoinWith(router, map[string]any{"authextra": map[string]any{"instance": name}})
	for _, uri := range uris {
		if _, err := callee.Register(uri, map[string]any{"invoke": "first"}, func(m *wamptest.Message) { callee.Yield(m) }); err != nil {
			t.Fatal(err)
		}
	}
	return callee
}

// callFor starts ten calls per second for the duration d.
func callFor(caller *wamptest.Client, uri string, d time.Duration) {
	for range d / (100 * time.Millisecond) {
		caller.StartCall(uri)
		time.Sleep(100 * time.Millisecond)
	}
}

// incidentsAfter returns the incidents that the running routers have recorded since the given time, one per line and newest first.
func incidentsAfter(t *testing.T, c *routertest.Cluster, after time.Time) string {
	t.Helper()
	var histories []*incidents.History
	for _, router := range c.Running() {
		histories = append(histories, decodeAdmin[incidents.History](t, c, router, "/v1/history"))
	}
	var lines []string
	for _, incident := range incidents.Merge(histories) {
		if !incident.Ended.Before(after) {
			lines = append(lines, string(incident.Severity)+": "+incident.Summary)
		}
	}
	return strings.Join(lines, "\n")
}

// The history records each fault as one incident, which the remaining routers still report much later.
func TestHistoryHasOneIncidentForAFault(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	var uris []string
	for i := range 50 {
		uris = append(uris, fmt.Sprint("orders.p", i))
	}
	for name, tc := range map[string]struct {
		fault func(c *routertest.Cluster, active, standby *wamptest.Client)
		want  string
	}{
		"the router of the active instance loses power": {
			func(c *routertest.Cluster, _, _ *wamptest.Client) { c.PowerOff(0) },
			`failure: \S+0 lost; orders moved from one to two; calls waited up to [\d.]+ m?s; no call failed, not counting callers at \S+0`,
		},
		"the router of the active instance is cut off for a while": {
			func(c *routertest.Cluster, _, _ *wamptest.Client) {
				c.Split(0)
				time.AfterFunc(12*time.Second, c.Heal)
			},
			`failure: \S+0 lost for [\d.]+ s; orders moved .*`,
		},
		"a router is drained": {
			func(c *routertest.Cluster, _, _ *wamptest.Client) { c.Drain(1) },
			`routine: \S+1 stopped; orders lost two; no call failed`,
		},
		"the active instance is killed": {
			func(_ *routertest.Cluster, active, _ *wamptest.Client) { active.Kill() },
			`failure: orders moved from one to two \(the instance crashed or lost its connection\);.* no call failed`,
		},
		"all instances are killed": {
			func(_ *routertest.Cluster, active, standby *wamptest.Client) {
				standby.Kill()
				active.Kill()
			},
			`failure: orders lost all instances; calls waited up to 1\d s; 200 calls failed`,
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			documents := routertest.OpenRealm + routertest.Service("orders", "idempotent: true")
			routertest.Run(t, routertest.Config{Replicas: 3, Documents: documents}, func(t *testing.T, c *routertest.Cluster) {
				active := startInstance(t, c, 0, "one", uris...)
				standby := startInstance(t, c, 1, "two", uris...)
				caller := c.Join(2)
				callFor(caller, uris[0], 2*time.Second)
				began := time.Now()
				tc.fault(c, active, standby)
				callFor(caller, uris[0], 20*time.Second)
				time.Sleep(afterIncident)
				got := incidentsAfter(t, c, began)
				if !regexp.MustCompile("^" + tc.want + "$").MatchString(got) {
					t.Errorf("incidents:\n%s\nwant a match of:\n%s", got, tc.want)
				}
			})
		})
	}
}

// The routers wait about a second before they drop a lost router. That wait is part of the durations in an incident.
func TestIncidentLastsFromTheLossOfARouter(t *testing.T) {
	for name, tc := range map[string]struct {
		// otherLeavesAfter is how long after the loss the instance at another router ends. Zero means that there is none.
		otherLeavesAfter time.Duration
		restartAfter     time.Duration
		want             string
	}{
		"the only instance is at the lost router": {
			restartAfter: 5 * time.Second,
			want:         `failure: \S+0 lost for 5\.[01] s; orders had no instance for 8\.0 s.*`,
		},
		"the router restarts during the wait": {
			restartAfter: 300 * time.Millisecond,
			want:         `failure: \S+0 lost for 3\d\d ms; orders had no instance for 8\.0 s.*`,
		},
		"the last instance ends during the wait": {
			otherLeavesAfter: 500 * time.Millisecond,
			restartAfter:     5 * time.Second,
			want:             `failure: \S+0 lost for 5\.[01] s; orders had no instance for 7\.5 s.*`,
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			documents := routertest.OpenRealm + routertest.Service("orders", "")
			routertest.Run(t, routertest.Config{Replicas: 3, Documents: documents}, func(t *testing.T, c *routertest.Cluster) {
				startInstance(t, c, 0, "one", "orders.place")
				var other *wamptest.Client
				if tc.otherLeavesAfter != 0 {
					other = startInstance(t, c, 1, "two", "orders.place")
				}
				time.Sleep(afterIncident)
				began := time.Now()
				c.Kill(0)
				if other != nil {
					time.AfterFunc(tc.otherLeavesAfter, other.Kill)
				}
				time.Sleep(tc.restartAfter)
				c.Start(0)
				time.Sleep(time.Until(began.Add(8 * time.Second)))
				startInstance(t, c, 2, "three", "orders.place")
				time.Sleep(afterIncident)
				got := incidentsAfter(t, c, began)
				if !regexp.MustCompile("^" + tc.want + "$").MatchString(got) {
					t.Errorf("incidents:\n%s\nwant a match of:\n%s", got, tc.want)
				}
			})
		})
	}
}

func TestHistoryOfACalleeWithManyProcedures(t *testing.T) {
	t.Parallel()
	documents := routertest.OpenRealm
	var uris []string
	for i := range 100 {
		uris = append(uris, fmt.Sprintf("shop.p%03d", i))
		documents += routertest.Procedure(uris[i], "invoke: first")
	}
	routertest.Run(t, routertest.Config{Documents: documents}, func(t *testing.T, c *routertest.Cluster) {
		active := startInstance(t, c, 0, "one", append(uris, "not.declared")...)
		startInstance(t, c, 0, "two", uris...)
		time.Sleep(afterIncident)
		began := time.Now()
		active.Kill()
		time.Sleep(time.Second)
		want := "failure: shop.p000 and many other procedures moved from one to two (the instance crashed or lost its connection)"
		if got := incidentsAfter(t, c, began); got != want {
			t.Errorf("incidents = %q, want %q", got, want)
		}
		history := decodeAdmin[incidents.History](t, c, 0, "/v1/history")
		if len(history.Changes) > len(uris) || strings.Contains(fmt.Sprint(history), "not.declared") {
			t.Errorf("the history has %d changes: %v, want at most %d and none for undeclared procedures", len(history.Changes), history, len(uris))
		}
		if again := decodeAdmin[incidents.History](t, c, 0, fmt.Sprint("/v1/history?unless=", history.Version)); len(again.Changes) > 0 {
			t.Error("an unchanged history is sent again")
		}
	})
}

func TestSeriesCoversFifteenMinutes(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	t.Parallel()
	routertest.Run(t, routertest.Config{Documents: routertest.OpenRealm + routertest.Service("orders", "")}, func(t *testing.T, c *routertest.Cluster) {
		startInstance(t, c, 0, "one", "orders.place")
		time.Sleep(time.Second) // The router starts recording shortly after it starts serving.
		callFor(c.Join(0), "orders.place", 20*time.Second)
		if recent := decodeAdmin[view.Series](t, c, 0, "/v1/series").Recent; len(recent) != 1 || recent[0].Service != "orders" || recent[0].Calls != 100 {
			t.Errorf("recent calls: %+v, want 100 of orders", recent)
		}
		for _, after := range []struct {
			sleep time.Duration
			calls uint32
		}{{14 * time.Minute, 200}, {2 * time.Minute, 0}} {
			time.Sleep(after.sleep)
			for _, path := range []string{"/v1/series", "/v1/series?realm=realm1&service=orders"} {
				var sum view.Point
				for _, point := range decodeAdmin[view.Series](t, c, 0, path).Points {
					sum.Add(point)
				}
				if sum.Calls != after.calls {
					t.Errorf("%s has %d calls, want %d", path, sum.Calls, after.calls)
				}
			}
		}
	})
}

// The waits of calls that time out are not measured, so the incident must not name a longest wait of all calls.
func TestCallsThatTimeOutAtAPoolWithoutWorkers(t *testing.T) {
	t.Parallel()
	documents := routertest.OpenRealm + routertest.Service("ocr", "invoke: roundrobin, timeout: 3s, hold: 1m")
	routertest.Run(t, routertest.Config{Documents: documents}, func(t *testing.T, c *routertest.Cluster) {
		startWorker := func() *wamptest.Client {
			worker := c.Join(0)
			if _, err := worker.Register("ocr.read", nil, func(m *wamptest.Message) { worker.Yield(m) }); err != nil {
				t.Fatal(err)
			}
			return worker
		}
		worker := startWorker()
		caller := c.Join(0)
		callFor(caller, "ocr.read", time.Second)
		began := time.Now()
		worker.Kill()
		time.Sleep(time.Second)
		callFor(caller, "ocr.read", time.Second)
		time.Sleep(4 * time.Second)
		callFor(caller, "ocr.read", 200*time.Millisecond)
		startWorker()
		time.Sleep(afterIncident)

		want := regexp.MustCompile(`; answered calls waited up to \d+ ms; 10 calls failed`)
		if got := incidentsAfter(t, c, began); !want.MatchString(got) {
			t.Errorf("incidents = %q, want a match of %s", got, want)
		}
		if ended := c.Admin(0, "/v1/ended"); !strings.Contains(ended, `"timedOutWaiting"`) {
			t.Errorf("the failed calls are not marked as waiting: %s", ended)
		}
	})
}
