package control

import (
	"log/slog"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/router/cluster/registry"
)

// The cluster may have grown while r0 and r1 were paused. Their links to r2 then stand for another linkTimeout.
func TestSizeOfASilentPeerDoesNotCount(t *testing.T) {
	t.Parallel()
	m := New(registry.NewMember("r0.1", "r0"), registry.New(), slog.New(slog.DiscardHandler), rand.Int64N)
	m.Now = time.Now()
	m.SetQuorum(3)
	m.LinkUp("r1.1", "r1")
	m.LinkUp("r2.1", "r2")
	m.onSize(m.Peer("r1.1"), 4)
	r2 := m.Peer("r2.1")
	m.onSize(r2, 3)
	expect := func(when string, want int64) {
		t.Helper()
		m.Tick()
		if got := m.Table.Quorum.Load(); got != want {
			t.Errorf("the size %s is %d, want %d", when, got, want)
		}
	}

	r2.LastConfirmed.Store(registry.MonotonicNanos(m.Now))
	expect("while r2 confirms heartbeats", 3)
	m.Now = m.Now.Add(registry.LeaseDuration)
	expect("after the pause", 4)
	r2.LastLinkCheck.Store(registry.MonotonicNanos(m.Now))
	expect("after r2 has answered a link check", 3)
}
