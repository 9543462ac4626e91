package fleet_test

import (
	"bytes"
	"fmt"
	"maps"
	"regexp"
	"runtime"
	"runtime/debug"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/internal/testing/must"
	"github.com/wamp-operator/wamp-operator/internal/testing/testrun"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/routertest"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
	"github.com/wamp-operator/wamp-operator/router/transport"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

const (
	// rememberedFor is how long the test waits for routers to forget unused names. It exceeds two periods of realms.ForgetEvery.
	rememberedFor = 130 * time.Second
	// reportedFor is longer than the hour for which routers report failed calls and refused registrations.
	reportedFor = time.Hour + rememberedFor
	// rounds is the number of measured rounds of new names. A leak per name adds at least this many entries in each of two routers.
	// One-time allocations and work in progress stay below it.
	rounds = 5
)

// notCounted are the types and fields that the census leaves out.
var notCounted = []string{
	// These packages are part of the test harness, not of the router.
	"routertest.", "memnet.",
	// Routers keep these records for longer than the test can wait. TestOldChangesExpire, TestPartingsExpire and
	// TestAbsencesExpire cover their expiry.
	"incidents.Log", "report.incidentLog", "control.Machine.disconnections", "cluster.absences.byReplica",
	// These fixed-size tables of a lasting router or service fill with use: the calls of the last 15 minutes, the buckets of
	// histograms, and the last eight changes of the active instance with the counts of their causes.
	"view.Series", "dealer.Figures.shards", "v1alpha1.RouterTimes", "control.activeHistory.changes", "control.activeHistory.counts",
}

// churn runs rounds on a cluster. Each round uses names that no earlier round has used.
type churn struct {
	*routertest.Cluster
	t      *testing.T
	policy string
}

var serviceKinds = []string{"invoke: single", "invoke: first", "invoke: last", "invoke: roundrobin", "invoke: random", "invoke: first, failover: {exclusive: true}"}

func (c *churn) kinds() []string {
	if c.policy == "Majority" {
		return serviceKinds
	}
	return serviceKinds[:len(serviceKinds)-1]
}

// declare applies the given documents together with the permanent realm and one permanent service of each kind.
func (c *churn) declare(documents string) {
	for i, kind := range c.kinds() {
		documents += routertest.Service(fmt.Sprint("lasting", i), kind)
	}
	c.Declare(threeRouters(c.policy, routertest.OpenRealm+documents).Documents)
}

func (c *churn) join(at int, realm, instance string) *wamptest.Client {
	dialer := transport.Dialer{NetDial: c.NetDial}
	conn := must.Value(dialer.Dial(c.t.Context(), "tcp://"+c.Address(at), wamp.MessagePack))
	hello := wamptest.HelloWith(realm, wamp.MessagePack, map[string]any{"authextra": map[string]any{"instance": instance}})
	return must.Value(wamptest.Enter(c.t, conn, hello, nil))
}

// round uses new procedures of a lasting service, a new service, and a new realm, for each kind of service. Then it
// deletes them, and replaces the first router by one with a new name.
func (c *churn) round(number int) {
	type place struct{ realm, service string }
	var places []place
	documents := ""
	for i, kind := range c.kinds() {
		service, realm := fmt.Sprintf("s%dx%d", number, i), fmt.Sprintf("r%dx%d", number, i)
		places = append(places, place{routertest.Realm, fmt.Sprintf("lasting%d.n%d", i, number)}, place{routertest.Realm, service}, place{realm, realm})
		rest := routertest.OpenRealm + routertest.Service(realm, kind) + routertest.Procedure("plain."+realm, kind+", hold: 1s")
		documents += routertest.Service(service, kind) + "---" + strings.ReplaceAll(rest, routertest.Realm, realm)
	}
	c.declare(documents)
	var clients []*wamptest.Client
	for _, p := range places {
		clients = append(clients, c.use(p.realm, p.service)...)
	}
	c.Kill(0)
	c.Start(0)
	c.Settle()
	for _, client := range clients {
		client.Kill()
	}
	time.Sleep(time.Second)
	c.declare("")
}

// use connects a callee to each router and a caller to the last router. The clients use URIs that contain name.
func (c *churn) use(realm, name string) []*wamptest.Client {
	caller := c.join(2, realm, "caller-"+name)
	caller.Listen(name+".", prefix)
	clients := []*wamptest.Client{caller}
	for _, at := range []int{1, 0, 2} {
		callee := c.join(at, realm, fmt.Sprint(name, "-", at))
		clients = append(clients, callee)
		answer := func(m *wamptest.Message) { callee.Yield(m) }
		_, _ = callee.Register(name+".run", nil, answer) // With the policy single, only the first callee succeeds.
		must.Value(callee.Register(fmt.Sprint("own.", name, at, "."), prefix, answer))
		callee.StartCall("wamp.service.lease", name+".run")
		leaveTestament(callee, name+".status", map[string]any{}, "offline")
		must.Value(callee.Publish(name+".status", nil, "online"))
	}
	must.Value(caller.Call(name + ".run"))
	must.Value(caller.Call("own." + name + "0.x"))
	caller.StartCall("plain." + name)
	return clients
}

// countAfter sleeps for d and returns the census of the two lasting routers, with the numbers of their series and goroutines. Each
// number is the minimum of several samples, which excludes work in progress. The first router is stopped meanwhile, which
// halves the cost of simulating that time.
func (c *churn) countAfter(d time.Duration) map[string]int {
	c.Kill(0)
	time.Sleep(d)
	least := c.count()
	for range 4 {
		counts := c.count()
		for what := range least {
			least[what] = min(least[what], counts[what])
		}
	}
	c.Start(0)
	c.Settle()
	return least
}

func (c *churn) count() map[string]int {
	series := strings.Count(c.Admin(1, "/metrics")+c.Admin(2, "/metrics"), "\nwamp_router_")
	time.Sleep(1111 * time.Millisecond) // The odd duration keeps the samples out of step with the routers' timers.
	synctest.Wait()
	counts := takeCensus([]any{c.Router(1), c.Router(2)}, notCounted...)
	counts["series"] = series
	counts["goroutines"] = goroutinesOfBubble()
	return counts
}

// goroutinesOfBubble returns the number of goroutines in the caller's bubble of synctest.
func goroutinesOfBubble() int {
	stacks := make([]byte, 16<<20)
	stacks = stacks[:runtime.Stack(stacks, true)]
	own := regexp.MustCompile(`synctest bubble \d+\]`).Find(stacks) // runtime.Stack lists the calling goroutine first.
	return bytes.Count(stacks, own)
}

func TestNamesAreForgotten(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	if info, _ := debug.ReadBuildInfo(); slices.Contains(info.Settings, debug.BuildSetting{Key: "-race", Value: "true"}) {
		t.Skip("the census reads the memory of idle routers without their locks")
	}
	t.Parallel()
	for _, policy := range policies {
		t.Run(policy, func(t *testing.T) {
			t.Parallel()
			cfg := threeRouters(policy, routertest.OpenRealm)
			starts := 0
			cfg.Configure = func(_ int, c *v1alpha1.RouterConfiguration) {
				c.Cluster.Replica = fmt.Sprint("router-", starts)
				starts++
			}
			routertest.Run(t, cfg, func(t *testing.T, cluster *routertest.Cluster) {
				c := &churn{Cluster: cluster, t: t, policy: policy}
				c.round(0) // a warm-up creates the state of the lasting realm and services
				before := c.countAfter(rememberedFor)
				for number := range rounds {
					c.round(1 + number)
				}
				after := c.countAfter(reportedFor)
				for _, what := range slices.Sorted(maps.Keys(after)) {
					switch grown := after[what] - before[what]; {
					case grown >= rounds:
						t.Errorf("the count of %s is %d after %d rounds of new names and was %d before, which indicates a leak", what, after[what], rounds, before[what])
					case grown > 0:
						t.Logf("%s: %d, %d before", what, after[what], before[what])
					}
				}
			})
		})
	}
}
