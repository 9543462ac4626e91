package cluster

import (
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/testing/testrun"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/calls"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/memnet"
)

// bubble is a cluster of complete nodes, with the production memberlist and links. It runs on an in-memory network in virtual time.
type bubble struct {
	t     *testing.T
	seed  uint64
	net   *memnet.Net
	rng   *rand.Rand
	keys  [][]byte // encryption keys for gossip and links; set for every third seed
	start time.Time
	load  *bubbleLoad
	moved int // number of restarts at a new address

	mu     sync.Mutex
	nodes  []*bubbleNode // indexed by number; includes ended nodes
	failed []string
}

// bubbleNode is one replica of the in-memory cluster, from its start until it stops. A restart creates a new value.
type bubbleNode struct {
	*Node
	number int
	ip     string
	host   *memnet.Host
	router *bubbleRouter
	dead   bool // the node was killed or has left; guarded by bubble.mu
}

// inBubble runs a scenario on a cluster of n nodes, once for each seed, and fails the test if a check fails.
func inBubble(t *testing.T, n int, scenario func(b *bubble)) {
	t.Helper()
	inJudgedBubble(t, n, scenario, func(b *bubble) {
		if len(b.failed) > 0 {
			t.Errorf("checks failed with %d nodes (the seed does not reproduce goroutine scheduling):\n%s", n, strings.Join(b.failed, "\n"))
		}
	})
}

// inJudgedBubble is like inBubble, but calls judge to evaluate each run.
func inJudgedBubble(t *testing.T, n int, scenario, judge func(b *bubble)) {
	t.Helper()
	for _, given := range testrun.Seeds(t, 1, 1, 1) {
		if t.Failed() {
			return
		}
		seed := given + uint64(n) - 1 // Give each cluster size a different seed.
		synctest.Test(t, func(t *testing.T) {
			testrun.ReplayOnFailure(t, given)
			b := newBubble(t, seed)
			if seed%3 == 0 {
				b.keys = [][]byte{[]byte("0123456789abcdef")}
			}
			for range n {
				b.add()
			}
			b.awaitSettled(5 * time.Second)
			scenario(b)
			b.end()
			judge(b)
			b.stop()
		})
	}
}

func newBubble(t *testing.T, seed uint64) *bubble {
	b := &bubble{t: t, seed: seed, net: memnet.New(seed), rng: rand.New(rand.NewPCG(seed, 1)), start: time.Now()}
	b.load = newBubbleLoad(b)
	return b
}

// failf records a violated guarantee. Only the first ten are kept.
func (b *bubble) failf(format string, args ...any) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if len(b.failed) < 10 {
		b.failed = append(b.failed, fmt.Sprintf("%8.3fs ", time.Since(b.start).Seconds())+fmt.Sprintf(format, args...))
	}
}

func (b *bubble) failedAlready() bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	return len(b.failed) > 0
}

// add starts one more replica.
func (b *bubble) add() *bubbleNode {
	b.mu.Lock()
	number := len(b.nodes)
	b.mu.Unlock()
	return b.startAt(number, fmt.Sprintf("10.0.0.%d", number+1))
}

// startAt starts or restarts the replica with a number at an address. The number determines the replica's name.
func (b *bubble) startAt(number int, ip string) *bubbleNode {
	n := &bubbleNode{number: number, ip: ip, host: b.net.Host(ip), router: newBubbleRouter()}
	config := Config{
		Cluster: "bubble", Replica: fmt.Sprintf("r%d", number), Logger: testLogger().With("on", fmt.Sprintf("r%d", number)),
		Host: n.router, Fabric: n.host,
		Network: &Network{
			Gossip: fmt.Sprintf("0.0.0.0:%d", memnet.GossipPort), Links: fmt.Sprintf("0.0.0.0:%d", memnet.LinksPort),
			Advertise: ip, Join: []string{memnet.RoutersName}, Keys: b.keys,
		},
	}
	var err error
	if n.Node, err = Start(config); err != nil {
		b.t.Fatal(err)
	}
	b.mu.Lock()
	if number == len(b.nodes) {
		b.nodes = append(b.nodes, n)
	} else {
		b.nodes[number] = n
	}
	b.mu.Unlock()
	b.load.serve(n)
	return n
}

// live returns the running replicas.
func (b *bubble) live() []*bubbleNode {
	b.mu.Lock()
	defer b.mu.Unlock()
	return slices.DeleteFunc(slices.Clone(b.nodes), func(n *bubbleNode) bool { return n.dead })
}

// kill stops a replica abruptly. If poweredOff is true, its connections are not reset, as after a power failure.
func (b *bubble) kill(n *bubbleNode, poweredOff bool) {
	b.load.killClients(n)
	n.host.Kill(poweredOff)
	b.markDead(n)
	n.shutdown()
}

func (b *bubble) markDead(n *bubbleNode) {
	b.mu.Lock()
	defer b.mu.Unlock()
	n.dead = true
}

// leave shuts a replica down gracefully: it drains the node, ends the clients, and closes the node.
func (b *bubble) leave(n *bubbleNode) {
	ctx, cancel := context.WithTimeout(context.Background(), 5*time.Second)
	defer cancel()
	if err := n.Drain(ctx); err != nil {
		b.failf("%s: %v", n.self.Replica, err)
	}
	b.load.leave(n)
	b.markDead(n)
	_ = n.Close()
	n.host.Kill(false)
	b.load.killClients(n)
}

// within waits until check succeeds, and returns how long that took. After most, it records a failure.
func (b *bubble) within(most time.Duration, what string, check func() error) time.Duration {
	b.t.Helper()
	start := time.Now()
	for {
		err := check()
		if err == nil {
			return time.Since(start)
		}
		if time.Since(start) >= most {
			b.failf("waiting for %s: timed out after %v: %v", what, most, err)
			return most
		}
		time.Sleep(10 * time.Millisecond)
	}
}

// awaitSettled waits until the running replicas form one cluster, with exactly these members and identical registration lists.
func (b *bubble) awaitSettled(most time.Duration) time.Duration {
	b.t.Helper()
	return b.within(most, "one cluster", b.checkConverged)
}

func (b *bubble) checkConverged() error {
	live := b.live()
	var names []string
	for _, n := range live {
		names = append(names, n.self.Replica)
	}
	slices.Sort(names)
	for _, n := range live {
		if !n.Joined() {
			return fmt.Errorf("%s has not joined", n.self.Replica)
		}
		if seen := n.Members(); !slices.Equal(seen, names) {
			return fmt.Errorf("%s has the members %v, want %v", n.self.Replica, seen, names)
		}
		if avoided := n.avoided(); len(avoided) > 0 {
			return fmt.Errorf("%s sends no new calls to %v", n.self.Replica, avoided)
		}
	}
	first := live[0]
	for _, n := range live[1:] {
		if x, y := first.ListHash(), n.ListHash(); x != y {
			return fmt.Errorf("the lists of %s and %s differ: %s, %s", first.self.Replica, n.self.Replica, x, y)
		}
	}
	return nil
}

// avoided returns the members that get no new calls from this node.
func (n *bubbleNode) avoided() []string {
	n.core.Lock()
	defer n.core.Unlock()
	var names []string
	for _, p := range n.m.Peers {
		if p.Live() && !p.Up.Load() {
			names = append(names, p.Replica)
		}
	}
	return names
}

// end stops the load, waits for open calls as long as a call may take, and runs the final checks.
func (b *bubble) end() {
	b.load.stop()
	for end := time.Now().Add(calls.RouteWait + 5*time.Second); b.load.unanswered() > 0 && time.Now().Before(end); {
		time.Sleep(100 * time.Millisecond)
	}
	time.Sleep(100 * time.Millisecond) // Give duplicate answers time to arrive.
	b.load.judge()
}

// stop ends all replicas. It then waits for the probes and connections that memberlist leaves running at shutdown.
func (b *bubble) stop() {
	b.load.stop()
	for _, n := range b.live() {
		b.markDead(n)
		n.shutdown()
	}
	time.Sleep(time.Minute)
}
