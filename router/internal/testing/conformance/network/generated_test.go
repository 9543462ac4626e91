package network_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/testing/testrun"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/memnet"
)

// repairedWithin is the time in which a link with a dead connection is replaced or relayed.
const repairedWithin = 8 * time.Second

// linkFault is a fault of the link that router a has dialed to router b.
type linkFault struct {
	name string
	// harmless faults break no link, and lose nothing.
	harmless bool
	begin    func(c *testCluster, rng *rand.Rand, a, b int)
}

func stops(connection int, directions ...func(memnet.Connection)) func(*testCluster, *rand.Rand, int, int) {
	return func(c *testCluster, _ *rand.Rand, a, b int) {
		for _, stop := range directions {
			stop(c.connections(a, b)[connection])
		}
	}
}

func wrongMTU(rng *rand.Rand) memnet.Path { return memnet.Path{MTU: []int{1400, 8900}[rng.IntN(2)]} }

var linkFaults = []linkFault{
	{name: "control connection stalls outbound", begin: stops(0, memnet.Connection.StopOutbound)},
	{name: "control connection stalls inbound", begin: stops(0, memnet.Connection.StopInbound)},
	{name: "control connection stalls both ways", begin: stops(0, memnet.Connection.StopOutbound, memnet.Connection.StopInbound)},
	{name: "call connection stalls outbound", begin: stops(1, memnet.Connection.StopOutbound)},
	{name: "call connection stalls inbound", begin: stops(1, memnet.Connection.StopInbound)},
	{name: "call connection stalls both ways", begin: stops(1, memnet.Connection.StopOutbound, memnet.Connection.StopInbound)},
	{name: "wrong MTU outbound", begin: func(c *testCluster, rng *rand.Rand, a, b int) { c.Net.SetPath(c.IP(a), c.IP(b), wrongMTU(rng)) }},
	{name: "wrong MTU inbound", begin: func(c *testCluster, rng *rand.Rand, a, b int) { c.Net.SetPath(c.IP(b), c.IP(a), wrongMTU(rng)) }},
	{name: "MTU", begin: func(c *testCluster, rng *rand.Rand, a, b int) { c.setPaths(a, b, wrongMTU(rng)) }},
	{name: "resets", begin: func(c *testCluster, rng *rand.Rand, a, b int) {
		for range 6 {
			time.AfterFunc(between(rng, 0, 4*time.Second), func() { c.reset(a, b) })
		}
	}},
	{name: "short outage", begin: func(c *testCluster, rng *rand.Rand, a, b int) {
		c.Net.Split([]string{c.IP(a)}, []string{c.IP(b)})
		time.AfterFunc(between(rng, time.Second, 2*time.Second), c.Heal)
	}},
	{name: "delay", harmless: true, begin: func(c *testCluster, rng *rand.Rand, a, b int) {
		c.setPaths(a, b, memnet.Path{Delay: between(rng, 10*time.Millisecond, 80*time.Millisecond)})
	}},
	{name: "narrow", harmless: true, begin: func(c *testCluster, rng *rand.Rand, a, b int) {
		c.setPaths(a, b, memnet.Path{BytesPerSecond: 100_000 + rng.IntN(1_000_000)})
	}},
}

// routerFaults are faults of one router. Each inject function returns when its fault has ended.
var routerFaults = []struct {
	name string
	// endsSessions is true if the fault ends the router's sessions. Their calls then get no answers, which guarantee P5 allows.
	endsSessions bool
	inject       func(c *testCluster, router int, lasts time.Duration)
}{
	{"kill", true, func(c *testCluster, router int, lasts time.Duration) {
		c.Kill(router)
		time.Sleep(lasts)
		c.Start(router)
	}},
	{"power off", true, func(c *testCluster, router int, lasts time.Duration) {
		c.PowerOff(router)
		time.Sleep(lasts)
		c.Start(router)
	}},
	{"restart", false, func(c *testCluster, router int, _ time.Duration) { c.Restart(router) }},
	{"pause", false, func(c *testCluster, router int, lasts time.Duration) {
		c.Pause(router)
		time.Sleep(lasts)
		c.Resume(router)
	}},
	{"split", false, func(c *testCluster, router int, lasts time.Duration) {
		c.Split(router)
		time.Sleep(lasts)
		c.Heal()
	}},
}

func between(rng *rand.Rand, least, most time.Duration) time.Duration {
	return least + time.Duration(rng.Int64N(int64(most-least)))
}

// forEachLinkFault runs a test for each fault, on a generated cluster and a pair of its routers.
func forEachLinkFault(t *testing.T, test func(c *testCluster, rng *rand.Rand, fault linkFault, a, b int)) {
	seed := testrun.Seed(t)
	for i, fault := range linkFaults {
		t.Run(fault.name, func(t *testing.T) {
			rng := rand.New(rand.NewPCG(seed, uint64(i)))
			s := setup{seed: rng.Uint64(), routers: 3 + rng.IntN(2), majority: rng.IntN(2) == 0, encrypted: rng.IntN(2) == 0}
			b := 1 + rng.IntN(s.routers-1)
			a := rng.IntN(b)
			t.Logf("between r%d and r%d of %+v", a, b, s)
			s.run(t, func(c *testCluster) {
				time.Sleep(between(rng, time.Second, 3*time.Second))
				test(c, rng, fault, a, b)
			})
		})
	}
}

func (c *testCluster) expectAnswers(l *load) {
	c.t.Helper()
	open, _ := outcomes(l.calls)
	if open > 0 {
		c.t.Fatalf("%d of %d calls hang", open, len(l.calls))
	}
}

func TestFaultOfALinkIsSurvivedAndNamed(t *testing.T) {
	forEachLinkFault(t, func(c *testCluster, rng *rand.Rand, fault linkFault, a, b int) {
		l := c.newLoad()
		fault.begin(c, rng, a, b)
		l.send(large)
		l.sendFor(repairedWithin)
		if fault.harmless {
			c.expectNoLoss(l, time.Second)
			c.expectNotices("")
			return
		}
		c.expectAnswers(l)
		c.expectNotices(fmt.Sprintf(`The link between r%d and r%d broke \d times?: .*`, a, b))
		c.expectService()

		// The new link does not break again, and becomes direct without losing a message when the path works again.
		breaks := c.breaks()
		l = c.newLoad()
		time.Sleep(5 * time.Second)
		l.send(large)
		c.Heal()
		l.sendFor(5 * time.Second)
		c.expectNoLoss(l, time.Second)
		if c.breaks() != breaks || c.relayOf(a, b) != "" {
			c.t.Errorf("the breaks grew from %v to %v, and the relay is %q, want no new break and no relay", breaks, c.breaks(), c.relayOf(a, b))
		}
	})
}

func TestFaultOfALinkDuringAFaultOfARouter(t *testing.T) {
	forEachLinkFault(t, func(c *testCluster, rng *rand.Rand, fault linkFault, a, b int) {
		other := routerFaults[rng.IntN(len(routerFaults))]
		router := rng.IntN(c.Size())
		c.t.Logf("%s of r%d", other.name, router)
		l := c.newLoad()
		if other.endsSessions {
			l.callers = slices.Delete(l.callers, router, router+1)
		}
		fault.begin(c, rng, a, b)
		l.send(large)
		l.sendFor(between(rng, 0, repairedWithin))
		other.inject(c, router, between(rng, 100*time.Millisecond, 3*time.Second))
		// A restarted router detects a wrong MTU only when it sends a large message.
		time.Sleep(repairedWithin)
		later := c.newLoad()
		later.send(large)
		time.Sleep(repairedWithin)
		c.expectAnswers(l)
		c.expectAnswers(later)
		c.expectService()
	})
}
