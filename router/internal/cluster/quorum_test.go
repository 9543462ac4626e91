package cluster

import (
	"fmt"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/testing/testrun"
	"github.com/wamp-operator/wamp-operator/internal/testing/testwait"
	"github.com/wamp-operator/wamp-operator/router/internal/gossip/founding"
	"github.com/wamp-operator/wamp-operator/router/internal/registry"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/memnet"
)

// numberedNodes are nodes on a network in memory. The node with the number i is named demo-i.
type numberedNodes struct {
	t     *testing.T
	net   *memnet.Net
	peers founding.Peers
	pods  []*numberedNode
}

type numberedNode struct {
	*Node
	host *memnet.Host
}

// add starts the node with the next number, in Majority mode with the given cluster size.
func (k *numberedNodes) add(size int) {
	host := k.net.Host(fmt.Sprint("10.0.0.", len(k.pods)+1))
	n, err := Start(Config{
		Cluster: "demo", Replica: fmt.Sprint("demo-", len(k.pods)), Logger: testLogger(), Host: silentHost{}, Fabric: host,
		Network: &Network{Gossip: "0.0.0.0:7946", Links: "0.0.0.0:7947", Advertise: host.IP(), Join: []string{memnet.RoutersName}, Peers: k.peers},
	})
	if err != nil {
		k.t.Fatal(err)
	}
	k.t.Cleanup(func() {
		if !n.ended() {
			n.shutdown()
		}
	})
	n.SetQuorum(size)
	k.pods = append(k.pods, &numberedNode{Node: n, host: host})
}

// withSize runs a scenario on a cluster of the given size in Majority mode.
func withSize(t *testing.T, size int, scenario func(t *testing.T, k *numberedNodes)) {
	synctest.Test(t, func(t *testing.T) {
		t.Cleanup(func() { time.Sleep(time.Minute) }) // memberlist leaves probes running at shutdown.
		k := &numberedNodes{t: t, net: memnet.New(1), peers: founding.Peers{Replicas: size, NamePrefix: "demo-"}}
		for range size {
			k.add(size)
		}
		for _, pod := range k.pods {
			testwait.Poll(t, time.Minute, 50*time.Millisecond, "the node has joined", pod.Joined)
		}
		scenario(t, k)
	})
}

// withUncounted is like withSize, but adds one more replica that the configured size does not count.
func withUncounted(t *testing.T, size int, scenario func(t *testing.T, k *numberedNodes)) {
	withSize(t, size, func(t *testing.T, k *numberedNodes) {
		k.add(size)
		expectLeaseFor(t, k.pods[0], 20*time.Second)
		if !k.pods[size].Joined() {
			t.Fatalf("the added replica has not joined: %s", k.pods[size].Waiting())
		}
		scenario(t, k)
	})
}

func expectLeaseFor(t *testing.T, pod *numberedNode, d time.Duration) {
	t.Helper()
	for end := time.Now().Add(d); time.Now().Before(end); time.Sleep(10 * time.Millisecond) {
		if !pod.table.HasLease(time.Now()) {
			t.Fatalf("%s has lost its lease", pod.self.Replica)
		}
	}
}

// A replica beyond the configured size creates no second majority. Each side of the split has more than half of that size, but only
// the side whose replicas are all counted may decide.
func TestUncountedReplicaMakesNoSecondMajority(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	t.Parallel()
	for _, size := range []int{1, 3, 5} {
		withUncounted(t, size, func(t *testing.T, k *numberedNodes) {
			half := (size + 1) / 2
			sides := make([][]string, 2)
			for number, pod := range k.pods {
				sides[number/half] = append(sides[number/half], pod.host.IP())
			}
			k.net.Split(sides...)
			time.Sleep(registry.LeaseDuration)
			for range 1000 {
				time.Sleep(10 * time.Millisecond)
				for number := half; number <= size; number++ {
					if k.pods[number].table.HasLease(time.Now()) {
						t.Fatalf("size %d: demo-%d has a lease on the side of the uncounted replica", size, number)
					}
				}
			}
			expectLeaseFor(t, k.pods[0], time.Second)
		})
	}
}

func TestUncountedReplicaMayVanish(t *testing.T) {
	t.Parallel()
	for _, size := range []int{1, 2, 3} {
		withUncounted(t, size, func(t *testing.T, k *numberedNodes) {
			k.pods[size].host.Kill(true)
			k.pods[size].shutdown()
			expectLeaseFor(t, k.pods[0], 5*time.Second)
			if quorum := k.pods[0].table.Quorum.Load(); quorum != int64(size) {
				t.Errorf("the quorum is %d, want %d", quorum, size)
			}
		})
	}
}

// A replica with an outdated cluster size creates no second majority. The cluster grows from three to five while demo-2
// is lost. Then demo-2 returns with the size three, and reaches only demo-0. These two must not get a lease, because
// the other three are the majority.
func TestReplicaWithAnOldSizeMakesNoSecondMajority(t *testing.T) {
	t.Parallel()
	withSize(t, 3, func(t *testing.T, k *numberedNodes) {
		split := func(apart ...int) {
			sides := make([][]string, 2)
			for number, pod := range k.pods {
				side := 0
				if slices.Contains(apart, number) {
					side = 1
				}
				sides[side] = append(sides[side], pod.host.IP())
			}
			k.net.Heal()
			k.net.Split(sides...)
		}
		split(2)
		time.Sleep(5 * time.Second)
		for added := 3; added < 5; added++ {
			k.add(added)
			split(2)
			expectLeaseFor(t, k.pods[0], 20*time.Second)
			for number, pod := range k.pods {
				if number != 2 {
					pod.SetQuorum(added + 1)
				}
			}
		}
		expectLeaseFor(t, k.pods[0], time.Second)

		split(0, 2)
		for range 3000 {
			time.Sleep(10 * time.Millisecond)
			if k.pods[2].table.HasLease(time.Now()) {
				t.Fatal("demo-2 has a lease from two of five replicas")
			}
		}
		if members := k.pods[2].Members(); len(members) != 2 {
			t.Fatalf("demo-2 reaches %v, want itself and demo-0", members)
		}
		expectLeaseFor(t, k.pods[1], time.Second)
	})
}

// A replica that has missed a scale-down, and still has the larger size, does not cost the other replicas their majority.
func TestLargerSizeOfAMinorityIsIgnored(t *testing.T) {
	t.Parallel()
	withSize(t, 3, func(t *testing.T, k *numberedNodes) {
		k.pods[2].SetQuorum(9)
		expectLeaseFor(t, k.pods[0], 5*time.Second)
	})
}
