package network_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/testing/must"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/memnet"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

const (
	// fewProcedures is so many that each of three routers owns some.
	fewProcedures = 30
	// manyProcedures make a list of 2.2 MB, which needs three exchanges.
	manyProcedures = 1100
)

var (
	// slowPath lets each exchange succeed, but a list of manyProcedures takes more than a second.
	slowPath = memnet.Path{Delay: 50 * time.Millisecond, BytesPerSecond: 2_000_000}
	// narrowPath makes the exchange of a full part time out.
	narrowPath = memnet.Path{BytesPerSecond: 400_000}
)

// listedURI returns a URI of 2 kB, so that few registrations make a large list.
func listedURI(i int) string { return fmt.Sprint("listed.", strings.Repeat("x", 2000), i) }

// registerList registers procedures with the policy single at r0.
func (c *testCluster) registerList(procedures int) { c.registerListAs("single", procedures) }

// registerListForSplit is registerList for a callee that must outlast a split. A minority sends its callees with the policy
// single away, so with Majority the policy is random. That excludes a rival with single as well.
func (c *testCluster) registerListForSplit(procedures int) {
	invoke := "single"
	if c.majority {
		invoke = "random"
	}
	c.registerListAs(invoke, procedures)
}

func (c *testCluster) registerListAs(invoke string, procedures int) {
	options := map[string]any{"invoke": invoke}
	callee := c.Join(0)
	var replies []<-chan *wamptest.Message
	for i := range procedures {
		replies = append(replies, callee.StartRegister(listedURI(i), options, func(m *wamptest.Message) { callee.Yield(m, "r0") }))
	}
	for _, reply := range replies {
		_, err := callee.Await(reply)
		must.Succeed(c.t, err)
	}
}

// expectList checks that the routers agree on the registrations, and that a caller at r1 reaches the callee of registerList.
func (c *testCluster) expectList() {
	c.t.Helper()
	c.Settle()
	caller := c.Join(1)
	for i := range fewProcedures {
		result, err := caller.Call(listedURI(i))
		if err != nil || result.Args[0] != "r0" {
			c.t.Fatalf("call of procedure %d = %v, %.100v; want the answer of r0", i, result, err)
		}
	}
}

// wholeLists returns how many whole lists a router has sent or received in one way.
func (c *testCluster) wholeLists(router int, direction, via string) float64 {
	return c.Metrics(router).Sum("whole_lists_total", `direction="`+direction+`"`, `via="`+via+`"`)
}

// expectWay checks that lists have gone from r0 to r1 in the given way, and that r1 has received none in the other.
func (c *testCluster) expectWay(via string) {
	c.t.Helper()
	other := map[string]string{"push_pull": "link", "link": "push_pull"}[via]
	sent := c.wholeLists(0, "sent", via)
	received := c.wholeLists(1, "received", via)
	otherwise := c.wholeLists(1, "received", other)
	if sent == 0 || received == 0 || otherwise != 0 {
		c.t.Errorf("r0 sent %v lists via %s; r1 received %v that way, and %v via %s; want only %[2]s", sent, via, received, otherwise, other)
	}
}

func (c *testCluster) sees(router int, replica string) bool {
	return slices.Contains(c.Router(router).State().Members, replica)
}

// splitAndHeal cuts r0 off until the others have removed its list and taken its slots. It then heals the split, except for
// the faults of the path from r0 to r1, and returns as soon as those two are linked.
func (c *testCluster) splitAndHeal(path memnet.Path) {
	c.t.Helper()
	c.Split(0)
	time.Sleep(15 * time.Second)
	if c.sees(1, "r0") {
		c.t.Fatal("r1 still lists r0 as a member")
	}
	c.Heal()
	c.Net.SetPath(c.IP(0), c.IP(1), path)
	c.Eventually("r1 is linked to r0", func() bool { return c.sees(1, "r0") })
}

// startRivals asks a router for registrations that the callee of registerList holds. The returned function waits for the
// answers, and returns how many were granted.
func (c *testCluster) startRivals(router int) (granted func() int) {
	rival := c.Join(router)
	var replies []<-chan *wamptest.Message
	for i := range fewProcedures {
		replies = append(replies, rival.StartRegister(listedURI(i), nil, func(m *wamptest.Message) { rival.Yield(m, "rival") }))
	}
	return func() (count int) {
		c.t.Helper()
		for _, reply := range replies {
			_, err := rival.Await(reply)
			if err == nil {
				count++
			} else if !strings.Contains(err.Error(), wamp.ErrProcedureAlreadyExists) && !strings.Contains(err.Error(), wamp.ErrInvocationPolicyMismatch) {
				c.t.Fatalf("REGISTER failed with %.200v, want a refusal because of the existing callee", err)
			}
		}
		return count
	}
}

func (c *testCluster) expectNoneGranted(granted func() int) {
	c.t.Helper()
	if count := granted(); count != 0 {
		c.t.Errorf("%d registrations with the policy single were granted beside another callee", count)
	}
}

func TestListReachesAJoiningRouterByPushPull(t *testing.T) {
	t.Parallel()
	for _, encrypted := range []bool{false, true} {
		setup{routers: 3, encrypted: encrypted}.withEachPolicy(t, func(c *testCluster) {
			c.registerList(manyProcedures)
			c.Restart(1)
			c.expectNoneGranted(c.startRivals(1))
			c.expectList()
			c.expectWay("push_pull")
		})
	}
}

func TestListsCrossAHealedSplitByPushPull(t *testing.T) {
	t.Parallel()
	setup{routers: 3, encrypted: true}.withEachPolicy(t, func(c *testCluster) {
		c.registerListForSplit(fewProcedures)
		c.splitAndHeal(memnet.Path{})
		c.expectNoneGranted(c.startRivals(1))
		c.expectList()
		c.expectWay("push_pull")
		c.expectService()
	})
}

// No later change reveals the gap, so only the version in gossip can.
func TestListRepairsALostChangeByPushPull(t *testing.T) {
	t.Parallel()
	setup{routers: 3}.withEachPolicy(t, func(c *testCluster) {
		c.registerList(fewProcedures)
		callee := c.Join(0)
		id, err := callee.Register("lost.change", nil, nil)
		must.Succeed(c.t, err)
		time.Sleep(time.Second)
		c.connections(0, 1)[0].LoseWrite("lost.change")
		must.Succeed(c.t, callee.Unregister(id))
		c.expectList()
		c.expectWay("push_pull")
		if breaks := c.breaks(); breaks != 0 {
			c.t.Errorf("%v links broke, want none", breaks)
		}
	})
}

func TestListTravelsOverARelayedLink(t *testing.T) {
	t.Parallel()
	setup{routers: 3, encrypted: true}.withEachPolicy(t, func(c *testCluster) {
		c.registerList(fewProcedures)
		<-c.Drain(1)
		c.Net.Split([]string{c.IP(0)}, []string{c.IP(1)})
		c.Start(1)
		c.expectNoneGranted(c.startRivals(1))
		c.expectList()
		c.expectWay("link")
		if relay := c.relayOf(0, 1); relay != "r2" {
			c.t.Errorf("the link is relayed by %q, want r2", relay)
		}
	})
}

func TestRegistrationsWaitForALateList(t *testing.T) {
	t.Parallel()
	for _, fault := range []struct {
		name string
		path memnet.Path
		via  string
	}{
		{"slow exchanges", slowPath, "push_pull"},
		{"exchanges that time out", narrowPath, "link"},
		{"blocked gossip port", memnet.Path{BlockedPort: memnet.GossipPort, BytesPerSecond: 2_000_000}, "link"},
	} {
		t.Run(fault.name, func(t *testing.T) {
			setup{routers: 3, encrypted: true}.withEachPolicy(t, func(c *testCluster) {
				c.registerListForSplit(manyProcedures)
				c.splitAndHeal(fault.path)
				c.expectNoneGranted(c.startRivals(1))
				c.expectList()
				c.expectWay(fault.via)
			})
		})
	}
}

// A gap in the versions shows r1 that it has missed the registrations, long before the list arrives.
func TestRegistrationsWaitForTheListThatRepairsAGap(t *testing.T) {
	t.Parallel()
	setup{routers: 3}.withEachPolicy(t, func(c *testCluster) {
		c.registerList(manyProcedures)
		callee := c.Join(0)
		time.Sleep(time.Second)
		c.Net.SetPath(c.IP(0), c.IP(1), slowPath)
		c.connections(0, 1)[0].LoseWrite("lost.change")
		callee.StartSubscribe("lost.change", nil, nil)
		time.Sleep(50 * time.Millisecond)
		callee.StartSubscribe("next.change", nil, nil)
		time.Sleep(200 * time.Millisecond)
		newcomer := c.Join(1)
		var replies []<-chan *wamptest.Message
		for i := range fewProcedures {
			replies = append(replies, newcomer.StartRegister(fmt.Sprint("new.", i), nil, nil))
		}
		for _, reply := range replies {
			_, err := newcomer.Await(reply)
			must.Succeed(c.t, err)
		}
		if c.wholeLists(1, "received", "push_pull") == 0 {
			c.t.Error("r1 granted its registrations before it had the list of r0")
		}
		c.expectList()
	})
}

func TestListArrivesDuringAKeyRotation(t *testing.T) {
	t.Parallel()
	old, next := []byte("0123456789abcdef"), []byte("fedcba9876543210")
	t.Run("routers at different steps", func(t *testing.T) {
		setup{routers: 3, encrypted: true}.withEachPolicy(t, func(c *testCluster) {
			c.registerListForSplit(fewProcedures)
			c.SetKeys(1, old, next)
			c.SetKeys(2, old, next)
			c.SetKeys(0, next, old)
			c.splitAndHeal(memnet.Path{})
			c.expectNoneGranted(c.startRivals(1))
			c.expectList()
			c.expectWay("push_pull")
		})
	})
	t.Run("the key of a running exchange is removed", func(t *testing.T) {
		duringExchange(t, func(c *testCluster) {
			for _, keys := range [][][]byte{{old, next}, {next, old}, {next}} {
				for router := range c.Size() {
					c.SetKeys(router, keys...)
				}
			}
			c.expectNoneGranted(c.startRivals(1))
			c.expectList()
			c.expectWay("link")
		})
	})
}

// duringExchange runs a test while r0 is in the middle of pushing its list to r1.
func duringExchange(t *testing.T, test func(c *testCluster)) {
	t.Helper()
	setup{routers: 3, encrypted: true}.withEachPolicy(t, func(c *testCluster) {
		c.registerListForSplit(manyProcedures)
		c.splitAndHeal(slowPath)
		before := c.Net.Sent(c.IP(0), c.IP(1))
		c.Eventually("much of the first part is sent", func() bool { return c.Net.Sent(c.IP(0), c.IP(1)) > before+800_000 })
		if c.wholeLists(1, "received", "push_pull")+c.wholeLists(0, "sent", "link") != 0 {
			c.t.Fatal("the exchange has ended already")
		}
		test(c)
	})
}

func TestRouterDiesDuringTheExchangeOfAList(t *testing.T) {
	t.Parallel()
	for name, die := range map[string]func(*testCluster, int){"killed": (*testCluster).Kill, "powered off": (*testCluster).PowerOff} {
		t.Run("sender "+name, func(t *testing.T) {
			duringExchange(t, func(c *testCluster) {
				die(c, 0)
				c.Eventually("r0 is lost", func() bool { return !c.sees(1, "r0") && !c.sees(2, "r0") })
				first, second := c.startRivals(1), c.startRivals(2)
				if granted := first() + second(); granted != fewProcedures {
					c.t.Errorf("%d registrations were granted for %d free procedures", granted, fewProcedures)
				}
				c.Settle()
			})
		})
		t.Run("receiver "+name, func(t *testing.T) {
			duringExchange(t, func(c *testCluster) {
				granted := c.startRivals(2)
				die(c, 1)
				c.expectNoneGranted(granted)
				c.Start(1)
				c.expectNoneGranted(c.startRivals(1))
				c.expectList()
			})
		})
	}
}

func TestLinkBreaksDuringTheExchangeOfAList(t *testing.T) {
	t.Parallel()
	duringExchange(t, func(c *testCluster) {
		granted := c.startRivals(1)
		c.reset(0, 1)
		c.expectNoneGranted(granted)
		c.expectList()
	})
}
