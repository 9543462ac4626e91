package control

import (
	"log/slog"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/router/internal/gossip/member"
	"github.com/wamp-operator/wamp-operator/router/internal/registry"
)

// newFirstOfThree returns the state machine of replica r0 in a cluster of size three, with links to r1 and r2.
func newFirstOfThree() *Machine {
	m := New(registry.NewMember("r0.1", "r0"), registry.New(), slog.New(slog.DiscardHandler), rand.Int64N)
	m.Now = time.Now()
	m.SetNamePrefix("r")
	m.SetQuorum(3)
	m.LinkUp("r1.1", "r1")
	m.LinkUp("r2.1", "r2")
	return m
}

func confirm(m *Machine, peers ...*Peer) {
	for _, p := range peers {
		p.LastConfirmed.Store(registry.MonotonicNanos(m.Now))
	}
}

func expectLease(t *testing.T, m *Machine, when string, want bool) {
	t.Helper()
	got := m.Table.HasLease(m.Now)
	if got != want {
		t.Errorf("%s: HasLease = %t, want %t", when, got, want)
	}
}

// The cluster size that a silent peer announced does not count. The cluster may have grown while r0 and r1 were paused, and their
// links to r2 stay up for another linkTimeout.
func TestSizeOfASilentPeerDoesNotCount(t *testing.T) {
	t.Parallel()
	m := newFirstOfThree()
	r1 := m.Peer("r1.1")
	r2 := m.Peer("r2.1")
	m.onClusterSize(r1, 4)
	m.onClusterSize(r2, 3)
	confirm(m, r1, r2)
	expectLease(t, m, "while r2 confirms heartbeats", true)
	m.Now = m.Now.Add(registry.LeaseDuration)
	confirm(m, r1)
	expectLease(t, m, "after the pause", false)
	confirm(m, r2)
	expectLease(t, m, "after r2 has answered", true)
}

func TestPeerCountsOnceItHasReadItsDocuments(t *testing.T) {
	t.Parallel()
	for name, news := range map[string]Message{
		"with Majority": &electionUpdate{Replicas: 3},
		"with AllSides": &stateChange{State: Ready},
	} {
		m := newFirstOfThree()
		confirm(m, m.Peer("r1.1"))
		expectLease(t, m, "before r1 has documents", false)
		m.Receive("r1.1", []Message{news})
		expectLease(t, m, "after r1 has read documents "+name, true)
	}
}

func TestPeersThatTheSizeLeavesOutDoNotCount(t *testing.T) {
	t.Parallel()
	m := newFirstOfThree()
	for _, replica := range []string{"r3", "r4"} {
		id := member.ID(replica + ".1")
		m.LinkUp(id, replica)
		m.onClusterSize(m.Peer(id), 3)
		confirm(m, m.Peer(id))
	}
	expectLease(t, m, "with r3 and r4", false)
	m.SetNamePrefix("")
	expectLease(t, m, "without numbers", true)
}
