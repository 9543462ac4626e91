package cluster

import (
	"context"
	"errors"
	"fmt"
	"log"
	"net"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/memberlist"

	"github.com/wamp-operator/wamp-operator/internal/testing/testwait"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/control"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/link"
	"github.com/wamp-operator/wamp-operator/router/internal/gossip/founding"
	"github.com/wamp-operator/wamp-operator/router/internal/gossip/member"
	"github.com/wamp-operator/wamp-operator/router/internal/registry"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/memnet"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// firewall is a test firewall that blocks link connections between nodes. Gossip is not affected.
type firewall struct {
	mu      sync.Mutex
	of      map[string]string  // node name by link address, once the node has started
	blocked map[[2]string]bool // blocked pairs of dialing and dialed node
	dialed  []dialedConn
}

// dialedConn is a connection, the node that dialed it, and the address it dialed. A node is dialed
// before its start has returned, so its name may not be known yet.
type dialedConn struct {
	from, addr string
	conn       net.Conn
}

// firewallFabric is the network of one node. Its dials go through the test firewall.
type firewallFabric struct {
	Sockets
	name string
	w    *firewall
}

var errBlocked = errors.New("no route to host")

func (f firewallFabric) Dial(ctx context.Context, addr string) (net.Conn, error) {
	if f.w.blocks(f.name, addr) {
		return nil, errBlocked
	}
	conn, err := f.Sockets.Dial(ctx, addr)
	if err != nil {
		return nil, err
	}
	f.w.mu.Lock()
	f.w.dialed = append(f.w.dialed, dialedConn{f.name, addr, conn})
	f.w.mu.Unlock()
	if f.w.blocks(f.name, addr) { // The test may have blocked the path during the dial.
		_ = conn.Close()
		return nil, errBlocked
	}
	return conn, nil
}

// blocks reports whether the firewall blocks connections from a node to an address.
func (w *firewall) blocks(from, addr string) bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.blocked[[2]string{from, w.of[addr]}]
}

func (f firewallFabric) Transport(string, int, *log.Logger) (memberlist.Transport, error) {
	return nil, nil
}

func (w *firewall) block(from, to string) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.blocked[[2]string{from, to}] = true
	for _, d := range w.dialed {
		if d.from == from && w.of[d.addr] == to {
			_ = d.conn.Close()
		}
	}
}

func (w *firewall) unblockAll() {
	w.mu.Lock()
	defer w.mu.Unlock()
	clear(w.blocked)
}

// startBehindFirewall starts nodes r0, r1, … whose links go through a test firewall.
func startBehindFirewall(t *testing.T, n int, keys ...[]byte) ([]*Node, *firewall) {
	t.Helper()
	w := &firewall{of: map[string]string{}, blocked: map[[2]string]bool{}}
	var nodes []*Node
	var join []string
	for i := range n {
		name := fmt.Sprintf("r%d", i)
		node, err := Start(Config{
			Cluster: wamptest.Cluster(t), Replica: name, Logger: testLogger(), Host: silentHost{}, Fabric: firewallFabric{name: name, w: w},
			Network: &Network{Gossip: "127.0.0.1:0", Links: "127.0.0.1:0", Advertise: "127.0.0.1", Join: join, Keys: keys},
		})
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() {
			if !node.ended() {
				_ = node.Close()
			}
		})
		w.mu.Lock()
		w.of[node.address] = name
		w.mu.Unlock()
		join = append(join, node.GossipAddress())
		nodes = append(nodes, node)
	}
	testwait.UntilNoError(t, wamptest.Timeout, func() error {
		for _, node := range nodes {
			if !node.Joined() || len(node.Members()) != n {
				return fmt.Errorf("%s sees %v, joined %v", node.Member(), node.Members(), node.Joined())
			}
		}
		return nil
	})
	return nodes, w
}

// via returns the replica that relays between two nodes, as seen by the dialing side. It returns "" for a direct link.
func via(from, to *Node) (replica string, linked bool) {
	l := from.links.LinkTo(to.self.ID)
	if l == nil {
		return "", false
	}
	if l.Direct() {
		return "", true
	}
	return l.RelayedBy, true
}

// checkOneDealer checks that registrations on all nodes are confirmed quickly, and that calls from all nodes follow one rotation.
func checkOneDealer(t *testing.T, uri string, nodes ...*Node) {
	t.Helper()
	for i, n := range nodes {
		start := time.Now()
		if err := register(t, n.Realm("realm1"), uri, registry.RoundRobin, wamp.ID(100+i), &echo{name: fmt.Sprint(i)}); err != nil {
			t.Fatal(err)
		}
		if took := time.Since(start); took >= control.AckTimeout {
			t.Errorf("a registration on %s took %v, want less than AckTimeout: a replica did not acknowledge it", n.Member(), took)
		}
	}
	if err := checkRotation(t, uri, nodes); err != nil {
		t.Fatal(err)
	}
}

func checkRotation(t *testing.T, uri string, nodes []*Node) error {
	t.Helper()
	for i := range 30 * len(nodes) {
		if got, want := call(t, nodes[i*7%len(nodes)].Realm("realm1"), uri), fmt.Sprint(i%len(nodes)); got != want {
			return fmt.Errorf("call %d went to callee %s, want %s", i, got, want)
		}
	}
	return nil
}

// checkOneDealerWithRetries is the variant of checkOneDealer for tests in real time. It tries up to three times, because late heartbeats on a busy machine
// correctly make replicas avoid each other for a moment. Tests in virtual time need no retry.
func checkOneDealerWithRetries(t *testing.T, uri string, nodes ...*Node) {
	t.Helper()
	var err error
	for try := range 3 {
		uri := fmt.Sprintf("%s.%d", uri, try)
		for i, n := range nodes {
			if err := register(t, n.Realm("realm1"), uri, registry.RoundRobin, wamp.ID(100+i), &echo{name: fmt.Sprint(i)}); err != nil {
				t.Fatal(err)
			}
		}
		if err = checkRotation(t, uri, nodes); err == nil {
			return
		}
		t.Logf("try %d: %v", try, err)
	}
	t.Fatal(err)
}

// Two replicas that cannot reach each other stay in the cluster through a relay. The link moves to another relay when the first one is
// lost. It becomes direct again when the network recovers, and that move loses no call.
func TestRelay(t *testing.T) {
	t.Parallel()
	for name, keys := range map[string][][]byte{"clear": nil, "encrypted": {[]byte("0123456789abcdef")}} {
		t.Run(name, func(t *testing.T) {
			nodes, w := startBehindFirewall(t, 4, keys...)
			checkOneDealerWithRetries(t, "com.example.before", nodes...)
			w.block("r1", "r0")
			w.block("r0", "r1")
			relay := relayOf(t, nodes[0], nodes[1], "")
			checkOneDealerWithRetries(t, "com.example.relayed", nodes...)

			var rest []*Node
			for _, n := range nodes {
				if n.self.Replica == relay {
					n.shutdown()
				} else {
					rest = append(rest, n)
				}
			}
			relayOf(t, nodes[0], nodes[1], relay)
			testwait.UntilNoError(t, wamptest.Timeout, func() error {
				if len(nodes[0].Members()) != 3 || !nodes[0].Joined() || !nodes[1].Joined() {
					return errors.New("the lost replica is still there")
				}
				return nil
			})
			checkOneDealerWithRetries(t, "com.example.again", rest...)

			if err := register(t, nodes[1].Realm("realm1"), "com.example.there", registry.Single, 7, &echo{name: "there"}); err != nil {
				t.Fatal(err)
			}
			if err := register(t, nodes[0].Realm("realm1"), "com.example.here", registry.Single, 7, &echo{name: "here"}); err != nil {
				t.Fatal(err)
			}
			w.unblockAll()
			broke := nodes[0].links.LinkTo(nodes[1].self.ID).Done
			testwait.UntilNoError(t, wamptest.Timeout, func() error {
				for range 20 {
					if got := call(t, nodes[0].Realm("realm1"), "com.example.there"); got != "there" {
						t.Fatalf("a call from r0 during the move got %s, want the callee's result", got)
					}
					if got := call(t, nodes[1].Realm("realm1"), "com.example.here"); got != "here" {
						t.Fatalf("a call from r1 during the move got %s, want the callee's result", got)
					}
				}
				if through, _ := via(nodes[0], nodes[1]); through != "" {
					return fmt.Errorf("the link still goes through %s", through)
				}
				return nil
			})
			select {
			case <-broke:
				t.Error("the link broke instead of moving")
			default:
			}
			testwait.UntilNoError(t, wamptest.Timeout, func() error {
				for _, n := range rest {
					if open := n.links.Relaying(); open > 0 {
						return fmt.Errorf("%s still relays %d connections", n.Member(), open)
					}
				}
				return nil
			})
			checkOneDealerWithRetries(t, "com.example.direct", rest...)
		})
	}
}

// relayOf waits until the link between two nodes is relayed by a replica other than lost, and returns that replica.
func relayOf(t *testing.T, from, to *Node, lost string) (replica string) {
	t.Helper()
	start := time.Now()
	testwait.UntilNoError(t, wamptest.Timeout, func() error {
		var linked bool
		replica, linked = via(from, to)
		if replica == "" || replica == lost {
			return fmt.Errorf("no relayed link: linked %v through %q", linked, replica)
		}
		return nil
	})
	t.Logf("relayed by %s after %v", replica, time.Since(start))
	return replica
}

// A path that silently drops all packets in either direction is detected and replaced by a relay within two seconds. The link becomes
// direct again when the path works.
func TestRelayRoundOneWayCut(t *testing.T) {
	t.Parallel()
	for name, way := range map[string][2]int{"cut toward the dialing replica": {2, 1}, "cut from the dialing replica": {1, 2}} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				net := memnet.New(4)
				var nodes []*Node
				for i := range 3 {
					n, _ := startWithVersions(t, net, i+1, member.Versions{})
					nodes = append(nodes, n)
				}
				time.Sleep(founding.JoinWait)
				broke := nodes[0].links.LinkTo(nodes[1].self.ID).Done
				cut := time.Now()
				net.Cut(fmt.Sprintf("10.0.0.%d", way[0]), fmt.Sprintf("10.0.0.%d", way[1]))
				<-broke
				if took := time.Since(cut); took > time.Second {
					t.Errorf("the link broke after %v, want at most 1s", took)
				}
				if relay := relayOf(t, nodes[0], nodes[1], ""); relay != "r3" {
					t.Errorf("the relay is %s, want r3", relay)
				}
				if took := time.Since(cut); took > 2*time.Second+member.BreakAfter {
					t.Errorf("the link was relayed %v after the cut, want at most %v", took, 2*time.Second+member.BreakAfter)
				}
				time.Sleep(time.Second)
				checkOneDealer(t, "com.example.relayed", nodes...)
				time.Sleep(time.Minute)
				if through, linked := via(nodes[0], nodes[1]); through != "r3" || !linked {
					t.Errorf("a minute later: linked = %v through %q, want true through r3", linked, through)
				}
				net.Heal()
				healed := time.Now()
				testwait.UntilNoError(t, wamptest.Timeout, func() error {
					if through, linked := via(nodes[0], nodes[1]); through != "" || !linked {
						return fmt.Errorf("linked %v through %q", linked, through)
					}
					return nil
				})
				if took := time.Since(healed); took > link.DirectRetryMax+2*link.DialWait {
					t.Errorf("the link became direct after %v, want at most %v", took, link.DirectRetryMax+2*link.DialWait)
				}
				checkOneDealer(t, "com.example.direct", nodes...)
				for _, n := range nodes {
					if err := n.Close(); err != nil {
						t.Error(err)
					}
				}
				time.Sleep(time.Minute)
			})
		})
	}
}

// A link that is relayed just after a split becomes direct at once. Such a link arises when a dial that began during
// the split fails after its end. If the link stayed relayed, the loss of the relay would disconnect the other two
// routers.
func TestRelayEndsAtOnceAfterASplit(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		net := memnet.New(4)
		var nodes []*Node
		for i := range 3 {
			n, _ := startWithVersions(t, net, i+1, member.Versions{})
			nodes = append(nodes, n)
		}
		time.Sleep(founding.JoinWait)
		broke := nodes[0].links.LinkTo(nodes[1].self.ID).Done
		net.Split([]string{"10.0.0.1"}, []string{"10.0.0.2"})
		<-broke
		time.Sleep(link.DialWait - link.RedialInterval/2) // until after the dial's last attempt
		net.Heal()
		time.Sleep(link.RedialInterval/2 + 100*time.Millisecond)

		relinked := nodes[0].links.LinkTo(nodes[1].self.ID)
		switch {
		case relinked == nil || relinked.RelayedBy == "":
			t.Error("no link was opened through the relay")
		case !relinked.Direct():
			t.Errorf("the link has been relayed for %v, although direct connections work", time.Since(relinked.UpSince))
		}
		for _, n := range nodes {
			if err := n.Close(); err != nil {
				t.Error(err)
			}
		}
		time.Sleep(time.Minute)
	})
}
