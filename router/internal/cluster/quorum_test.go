package cluster

import (
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/testing/testrun"
	"github.com/wamp-operator/wamp-operator/router/internal/registry"
)

// withSize runs a scenario on a cluster of the given size in Majority mode.
func withSize(t *testing.T, size int, scenario func(t *testing.T, k *bubbleKube)) {
	synctest.Test(t, func(t *testing.T) {
		k := newBubbleKube(t, 1)
		defer k.stop()
		k.dns = dnsFresh
		k.prompt = true
		k.writeConfigMap(size, "")
		for number := range size {
			k.create(number)
			k.pods[number].SetQuorum(size)
		}
		k.awaitSettled(time.Minute)
		scenario(t, k)
	})
}

// withUncounted is like withSize, but adds one more replica that the configured size does not count.
func withUncounted(t *testing.T, size int, scenario func(t *testing.T, k *bubbleKube)) {
	withSize(t, size, func(t *testing.T, k *bubbleKube) {
		k.create(size)
		k.pods[size].SetQuorum(size)
		expectLeaseFor(t, k.pods[0], 20*time.Second)
		if !k.pods[size].Joined() {
			t.Fatalf("the added replica has not joined: %s", k.pods[size].Waiting())
		}
		scenario(t, k)
	})
}

func expectLeaseFor(t *testing.T, pod *bubblePod, d time.Duration) {
	t.Helper()
	for end := time.Now().Add(d); time.Now().Before(end); time.Sleep(10 * time.Millisecond) {
		if !pod.table.HasLease(time.Now()) {
			t.Fatalf("demo-%d has lost its lease", pod.number)
		}
	}
}

// A replica beyond the configured size creates no second majority. Each side of the split has more than half of that size, but only
// the side whose replicas are all counted may decide.
func TestUncountedReplicaMakesNoSecondMajority(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	t.Parallel()
	for _, size := range []int{1, 3, 5} {
		withUncounted(t, size, func(t *testing.T, k *bubbleKube) {
			half := (size + 1) / 2
			sides := make([][]string, 2)
			for number, pod := range k.pods {
				sides[number/half] = append(sides[number/half], pod.ip)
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
		withUncounted(t, size, func(t *testing.T, k *bubbleKube) {
			k.remove(false, size)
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
	withSize(t, 3, func(t *testing.T, k *bubbleKube) {
		split := func(apart ...int) {
			sides := make([][]string, 2)
			for number, pod := range k.pods {
				side := 0
				if slices.Contains(apart, number) {
					side = 1
				}
				sides[side] = append(sides[side], pod.ip)
			}
			k.net.Heal()
			k.net.Split(sides...)
		}
		split(2)
		time.Sleep(5 * time.Second)
		for added := 3; added < 5; added++ {
			k.create(added)
			k.pods[added].SetQuorum(added)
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
	withSize(t, 3, func(t *testing.T, k *bubbleKube) {
		k.pods[2].SetQuorum(9)
		expectLeaseFor(t, k.pods[0], 5*time.Second)
	})
}
