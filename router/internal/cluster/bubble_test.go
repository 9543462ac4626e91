package cluster

import (
	"fmt"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/testing/testrun"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/link"
)

// These tests run complete nodes under load. Beside its own subject, each test checks that every call gets exactly one answer, that a
// confirmed registration is callable from every replica, that one caller's round-robin order is exact, and that no single registration
// is granted twice.

// No member is declared dead when gossip loses 30% of its packets and duplicates or delays others.
func TestBubbleLossyGossip(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	t.Parallel()
	for _, n := range []int{3, 5} {
		inBubble(t, n, func(b *bubble) {
			b.load.begin()
			time.Sleep(5 * time.Second)
			b.net.Weather(0.3, 0.1, 0.1)
			for range 100 {
				time.Sleep(100 * time.Millisecond)
				if err := b.checkConverged(); err != nil && len(b.live()[0].Members()) != n {
					b.failf("%v", err)
				}
			}
			b.net.Weather(0, 0, 0)
			b.awaitSettled(time.Second)
		})
	}
}

// New calls avoid a silent replica before it is declared dead, and the cluster removes it within two seconds. A replica that crashes
// on a running machine, which resets its connections, is removed at once.
func TestBubbleDeath(t *testing.T) {
	t.Parallel()
	for _, test := range []struct {
		nodes          int
		poweredOff     bool
		standby, death time.Duration
	}{
		{3, true, link.SilentAfter + 3*link.CheckInterval, 2 * time.Second},
		{5, true, link.SilentAfter + 3*link.CheckInterval, 2 * time.Second},
		{9, true, link.SilentAfter + 3*link.CheckInterval, 2 * time.Second},
		{3, false, 50 * time.Millisecond, 200 * time.Millisecond},
	} {
		inBubble(t, test.nodes, func(b *bubble) {
			b.load.begin()
			time.Sleep(3 * time.Second)
			first := b.live()[0].list("com.first")
			victim := b.nodes[slices.IndexFunc(b.nodes, func(n *bubbleNode) bool { return n.self.Replica == first[0].Replica })]
			b.load.beginFault(victim)
			b.kill(victim, test.poweredOff)
			found := make(chan time.Duration)
			go func() { found <- b.measureFailover() }()
			gone := b.awaitSettled(test.death)
			standby := <-found
			if standby > test.standby {
				b.failf("new calls went to the lost replica for %v, want at most %v", standby, test.standby)
			}
			t.Logf("calls go to the standby after %v, the replica is gone after %v", standby, gone)
			b.load.endFaults()
			time.Sleep(5 * time.Second)
		})
	}
}

// measureFailover calls com.first from all replicas for two seconds. It returns how long after the start the last failed call was made.
func (b *bubble) measureFailover() time.Duration {
	var all sync.WaitGroup
	var mu sync.Mutex
	var last time.Duration
	start := time.Now()
	for range 200 {
		for _, n := range b.live() {
			since := time.Since(start)
			all.Go(func() {
				c := b.load.call(n, "com.first")
				if _, ok := c.wait(); !ok || c.failed {
					mu.Lock()
					last = max(last, since)
					mu.Unlock()
				}
			})
		}
		time.Sleep(10 * time.Millisecond)
	}
	all.Wait()
	return last
}

// Both sides of a network split keep serving, and merge within three seconds after the split heals.
func TestBubbleSplit(t *testing.T) {
	t.Parallel()
	for _, sizes := range [][]int{{2, 1}, {3, 2}} {
		inBubble(t, sizes[0]+sizes[1], func(b *bubble) {
			b.load.begin()
			time.Sleep(3 * time.Second)
			b.splitAndHeal(sizes[0], 10*time.Second)
			b.load.endFaults()
			time.Sleep(5 * time.Second)
		})
	}
}

// The cluster recovers from splits in quick succession, while links from the previous split still go through relays.
func TestBubbleSplitAgain(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	t.Parallel()
	inBubble(t, 5, func(b *bubble) {
		b.load.begin()
		for range 5 {
			b.splitAndHeal(1+b.rng.IntN(4), time.Duration(500+b.rng.IntN(4000))*time.Millisecond)
			b.load.endFaults()
			time.Sleep(time.Second)
		}
	})
}

func (b *bubble) splitAndHeal(size int, d time.Duration) {
	live := b.live()
	b.rng.Shuffle(len(live), func(i, j int) { live[i], live[j] = live[j], live[i] })
	b.load.split(live[:size], live[size:])
	b.net.Split(addresses(live[:size]), addresses(live[size:]))
	time.Sleep(d)
	b.load.heal()
	b.net.Heal()
	healed := b.awaitSettled(3 * time.Second)
	b.t.Logf("one cluster %v after the split healed", healed)
}

func addresses(nodes []*bubbleNode) []string {
	var ips []string
	for _, n := range nodes {
		ips = append(ips, n.ip)
	}
	return ips
}

// If one replica cannot reach another, both stay in the cluster, because the third replica relays their links.
func TestBubbleOneWayCut(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	t.Parallel()
	for _, both := range []bool{false, true} {
		inBubble(t, 3, func(b *bubble) {
			b.load.begin()
			time.Sleep(3 * time.Second)
			x := b.rng.IntN(3)
			from, to := b.nodes[x], b.nodes[(x+1+b.rng.IntN(2))%3]
			b.load.beginFault(from, to)
			b.net.Cut(from.ip, to.ip)
			if both {
				b.net.Cut(to.ip, from.ip)
			}
			time.Sleep(time.Second) // Give the replicas time to detect the cut.
			took := b.awaitSettled(3 * time.Second)
			t.Logf("%s does not reach %s: one cluster again after %v", from.self.Replica, to.self.Replica, time.Second+took)
			b.load.endFaults()
			time.Sleep(10 * time.Second)
			b.load.beginFault(from, to)
			b.net.Heal()
			time.Sleep(6 * time.Second) // Give the replicas time to replace the relayed links with direct ones.
			b.awaitSettled(time.Second)
			b.load.endFaults()
			time.Sleep(3 * time.Second)
		})
	}
}

// A replica that crashes and restarts at once, at the same or another address, joins as a new member. The old member is removed.
func TestBubbleRestart(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	t.Parallel()
	for _, poweredOff := range []bool{false, true} {
		inBubble(t, 3, func(b *bubble) {
			b.load.begin()
			for _, moves := range []bool{false, true, false} {
				time.Sleep(3 * time.Second)
				b.restart(b.nodes[b.rng.IntN(3)], poweredOff, moves, 500*time.Millisecond)
				took := b.awaitSettled(8 * time.Second)
				t.Logf("one cluster after %v (silent %v, at another address %v)", took, poweredOff, moves)
				b.load.endFaults()
			}
			time.Sleep(3 * time.Second)
		})
	}
}

// restart kills a replica and starts it again after a random delay below most. If moves is true, the replica gets a new address.
func (b *bubble) restart(n *bubbleNode, poweredOff, moves bool, most time.Duration) {
	b.load.beginFault(n)
	b.kill(n, poweredOff)
	time.Sleep(time.Duration(b.rng.Int64N(int64(most))))
	ip := n.ip
	if moves {
		b.net.Withdraw(ip)
		b.moved++
		ip = fmt.Sprintf("10.0.1.%d", b.moved)
	}
	b.startAt(n.number, ip)
}

// No call fails while six replicas join a cluster of three at the same instant.
func TestBubbleJoinStorm(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	t.Parallel()
	inBubble(t, 3, func(b *bubble) {
		b.load.requireSuccess()
		b.load.begin()
		time.Sleep(3 * time.Second)
		for range 6 {
			b.add()
		}
		b.awaitSettled(5 * time.Second)
		time.Sleep(5 * time.Second)
	})
}

// During a rolling restart, no call fails that another callee could have handled.
func TestBubbleRollingRestart(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	t.Parallel()
	for _, n := range []int{3, 5} {
		inBubble(t, n, func(b *bubble) {
			b.load.requireSuccess()
			b.load.begin()
			time.Sleep(3 * time.Second)
			for i := range n {
				old := b.nodes[i]
				b.load.beginFault(old)
				b.leave(old)
				time.Sleep(time.Second)
				b.startAt(old.number, old.ip)
				b.awaitSettled(5 * time.Second)
				time.Sleep(time.Second)
			}
			b.load.endFaults()
			time.Sleep(3 * time.Second)
		})
	}
}

// A replica whose network is paused, even for long enough to be declared dead, rejoins the cluster afterwards.
func TestBubblePause(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	t.Parallel()
	for _, d := range []time.Duration{500 * time.Millisecond, 3 * time.Second, 10 * time.Second} {
		inBubble(t, 3, func(b *bubble) {
			b.load.begin()
			time.Sleep(3 * time.Second)
			n := b.nodes[b.rng.IntN(3)]
			b.load.split([]*bubbleNode{b.nodes[(n.number+1)%3], b.nodes[(n.number+2)%3]}, []*bubbleNode{n})
			n.host.Pause()
			time.Sleep(d)
			b.load.heal()
			n.host.Resume()
			b.awaitSettled(4 * time.Second)
			b.load.endFaults()
			time.Sleep(3 * time.Second)
		})
	}
}
