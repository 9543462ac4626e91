package network_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/testing/must"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/memnet"
)

func TestDeadConnectionOfARelayedLink(t *testing.T) {
	setup{routers: 3, encrypted: true}.run(t, func(c *testCluster) {
		c.Net.Split([]string{c.IP(0)}, []string{c.IP(1)})
		c.Eventually("the link is relayed", func() bool { return c.relayOf(0, 1) == "r2" })
		l := c.newLoad()
		relayed := c.connections(2, 1)
		relayed[len(relayed)-1].StopOutbound()
		l.sendFor(repairedWithin)
		c.expectAnswers(l)
		c.expectService()
	})
}

// A standby takes over from an instance whose node has a wrong MTU. Only the link to the caller's router carries large messages. The
// other link still works, but must not keep the instance active.
func TestStandbyTakesOverFromANodeWithAWrongMTU(t *testing.T) {
	for broken := range 3 {
		t.Run(fmt.Sprint("r", broken), func(t *testing.T) {
			setup{routers: 3, encrypted: broken != 1}.withEachPolicy(t, func(c *testCluster) {
				calling := (broken + 1) % 3
				standby := (broken + 2) % 3
				c.instance(broken)
				c.instance(standby)
				caller := c.Join(calling)
				time.Sleep(3 * time.Second)
				c.setPaths(broken, calling, memnet.Path{MTU: 1400})
				c.setPaths(broken, standby, memnet.Path{MTU: 1400})
				caller.StartCall("app.do", large)
				time.Sleep(15 * time.Second)
				for range 10 {
					began := time.Now()
					result, err := caller.Call("app.do", large)
					must.Succeed(c.t, err)
					if result.Args[0] != fmt.Sprint("r", standby) || time.Since(began) > time.Second {
						c.t.Fatalf("%v answered after %v, want r%d within 1 s", result.Args[0], time.Since(began), standby)
					}
					time.Sleep(time.Second)
				}
				c.expectNotices(`(?s:.*) Check the MTU (?s:.*)`)
			})
		})
	}
}

// The cluster recovers if a wrong MTU stalls only the control connection of an idle link. That connection drops a large list of
// registrations, which each new link would send again.
func TestWrongMTUStopsOnlyTheControlConnection(t *testing.T) {
	setup{routers: 3}.run(t, func(c *testCluster) {
		time.Sleep(15 * time.Second)
		c.setPaths(0, 1, memnet.Path{MTU: 1400})
		c.Join(0).StartRegister(strings.Repeat("long", 500), nil, nil)
		time.Sleep(repairedWithin)
		c.expectService()
	})
}

func TestBacklogOnANarrowPathBreaksNoLink(t *testing.T) {
	setup{routers: 2, encrypted: true}.run(t, func(c *testCluster) {
		l := c.newLoad()
		c.setPaths(0, 1, memnet.Path{BytesPerSecond: 100_000})
		l.calls = append(l.calls, l.callers[0].StartCall(l.prefix+"1", strings.Repeat("x", 1_500_000)))
		time.Sleep(14 * time.Second)
		c.expectNotices("The link between r0 and r1 is slow: .*")
		c.expectNoLoss(l, 20*time.Second)
		c.expectNotices("")
	})
}
