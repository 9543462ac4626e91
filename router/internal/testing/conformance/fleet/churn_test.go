package fleet_test

import (
	"fmt"
	"runtime"
	"strings"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/router/internal/testing/routertest"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
	"github.com/wamp-operator/wamp-operator/router/transport"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

func liveHeap() int64 {
	runtime.GC()
	runtime.GC() // the first one only moves pools to their victim caches
	var m runtime.MemStats
	runtime.ReadMemStats(&m)
	return int64(m.HeapAlloc)
}

// scope runs the cleanups of clients early, so that the test keeps none of their memory.
type scope struct {
	testing.TB
	cleanups []func()
}

func (s *scope) Cleanup(f func()) { s.cleanups = append(s.cleanups, f) }

func (s *scope) end() {
	for _, f := range s.cleanups {
		f()
	}
	s.cleanups = nil
}

// churn uses names that no earlier round has used.
type churn struct {
	*routertest.Cluster
	clients scope
	policy  string
}

var serviceKinds = []string{"invoke: single", "invoke: first", "invoke: last", "invoke: roundrobin", "invoke: random", "invoke: first, failover: {exclusive: true}"}

func (c *churn) declare(documents string) {
	c.Declare(threeRouters(c.policy, routertest.OpenRealm+documents).Documents)
}

func (c *churn) join(at int, realm, instance string) *wamptest.Client {
	dialer := transport.Dialer{NetDial: c.NetDial}
	conn := must(dialer.Dial(c.clients.Context(), "tcp://"+c.Address(at), wamp.MessagePack))
	hello := wamptest.HelloWith(realm, wamp.MessagePack, map[string]any{"authextra": map[string]any{"instance": instance}})
	return must(wamptest.Enter(&c.clients, conn, hello, nil))
}

// round creates realms and services, uses them, and deletes them. One service of each kind is in the lasting realm.
func (c *churn) round(number int) {
	documents := ""
	realms := map[string]string{}
	for i, kind := range serviceKinds {
		if strings.Contains(kind, "exclusive") && c.policy != "Majority" {
			continue
		}
		lasting, own := fmt.Sprintf("s%dx%d", number, i), fmt.Sprintf("p%dx%d", number, i)
		realms[lasting], realms[own] = routertest.Realm, own
		rest := routertest.OpenRealm + routertest.Service(own, kind) + routertest.Procedure("plain."+own, kind+", hold: 1s")
		documents += routertest.Service(lasting, kind) + "---" + strings.ReplaceAll(rest, routertest.Realm, own)
	}
	c.declare(documents)
	for service, realm := range realms {
		c.use(realm, service)
	}
	c.clients.end()
	time.Sleep(100 * time.Millisecond)
	c.declare("")
}

func (c *churn) use(realm, service string) {
	caller := c.join(2, realm, "caller-"+service)
	caller.Listen(service+".", prefix)
	for at := range 2 {
		callee := c.join(at, realm, fmt.Sprint(service, "-", at))
		answer := func(m *wamptest.Message) { callee.Yield(m) }
		_, _ = callee.Register(service+".run", nil, answer) // the second one is refused with single
		must(callee.Register(fmt.Sprint("own.", service, at, "."), prefix, answer))
		callee.StartCall("wamp.service.lease", service+".run")
		leaveTestament(callee, service+".status", map[string]any{}, "offline")
		must(callee.Publish(service+".status", nil, "online"))
	}
	must(caller.Call(service + ".run"))
	must(caller.Call("own." + service + "0.x"))
	_, _ = caller.Call("plain." + service)
}

// rest lets the time pass for which names are remembered, and returns the heap and the number of series.
func (c *churn) rest() (heap int64, series int) {
	time.Sleep(rememberedFor)
	for i := range c.Size() {
		series += strings.Count(c.Admin(i, "/metrics"), `realm="`)
	}
	return liveHeap(), series
}

const (
	// rememberedFor is longer than two periods of realms.ForgetEvery.
	rememberedFor = 130 * time.Second
	// warmUpRounds let the lists of the history of changes reach their full capacity.
	warmUpRounds = 10
	// boundedGrowth is what the heap of three routers may gain in a pass, in tables that have a fixed bound and are not
	// full yet: the history of changes, its logged lines, and the recent crashes. These gain up to 200 KiB.
	boundedGrowth = 320 << 10
)

// The test measures the heap of the process, so it is not parallel.
func TestNamesAreForgotten(t *testing.T) {
	for _, policy := range policies {
		t.Run(policy, func(t *testing.T) {
			routertest.Run(t, threeRouters(policy, routertest.OpenRealm), func(t *testing.T, cluster *routertest.Cluster) {
				c := &churn{Cluster: cluster, clients: scope{TB: t}, policy: policy}
				number := 0
				pass := func() (int64, int) {
					for range 4 {
						number++
						c.round(number)
						c.Kill(0)
						c.Start(0)
						c.Settle()
					}
					return c.rest()
				}
				for range warmUpRounds {
					number++
					c.round(number)
				}
				heap, series := pass()
				heapAfter, seriesAfter := pass()
				t.Logf("the heap has grown by %d bytes", heapAfter-heap)
				if heapAfter > heap+boundedGrowth || seriesAfter != series {
					t.Errorf("heap from %d to %d bytes, series from %d to %d", heap, heapAfter, series, seriesAfter)
				}
			})
		})
	}
}
