package cluster

import (
	"fmt"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/testing/testwait"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/control"
	"github.com/wamp-operator/wamp-operator/router/internal/gossip/founding"
	"github.com/wamp-operator/wamp-operator/router/internal/gossip/member"
	"github.com/wamp-operator/wamp-operator/router/internal/registry"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/memnet"
)

// The next gossip probe detects a lost list change, even if the links stay up and no further change follows.
func TestProbeFindsLostChange(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		net := memnet.New(3)
		a, _ := startWithVersions(t, net, 1, member.Versions{})
		b, _ := startWithVersions(t, net, 2, member.Versions{})
		time.Sleep(founding.JoinWait)
		for range 20 {
			a.step(func(m *control.Machine) {
				p := m.Peer(b.self.ID)
				p.Linked = false // Mark the peer as unlinked, so that the change is not sent to it.
				m.InsertOwn(registry.Record{Key: registry.RecordKey{Kind: registry.TestamentRecord, Realm: "realm1", URI: fmt.Sprint(m.Own.Version), Session: 1}}, nil)
				m.FlushOwn()
				p.Linked = true
			})
			start := time.Now()
			for {
				b.core.Lock()
				behind := b.m.Peer(a.self.ID).Version < a.listVersion()
				b.core.Unlock()
				if !behind {
					break
				}
				if time.Since(start) > time.Second {
					t.Fatal("the peer's copy of the list is still outdated after a second")
				}
				time.Sleep(time.Millisecond)
			}
		}
		for _, n := range []*Node{a, b} {
			if err := n.Close(); err != nil {
				t.Error(err)
			}
		}
		time.Sleep(time.Minute)
	})
}

// Gossip repairs a registration list that has missed a change. The links stay up and no later change reveals the gap, so only the
// version that memberlist carries can trigger the repair.
func TestGossipRepairsARegistrationList(t *testing.T) {
	t.Parallel()
	withSize(t, 3, func(t *testing.T, k *numberedNodes) {
		time.Sleep(5 * time.Second) // Let the exchanges of lists at startup end.
		source := k.pods[0]
		missed := k.pods[1]
		record := registry.Record{Key: registry.RecordKey{Realm: "realm1", URI: "com.lost", Session: 1 << 40}, Stamp: 1, Invoke: registry.RoundRobin}
		callee := &echo{}
		copiedCallees := func() int {
			p, _ := missed.Procedure(record.Key.Procedure())
			return len(p.Callees)
		}
		for _, change := range []struct {
			name    string
			apply   func(*control.Machine)
			callees int
		}{
			{"registration", func(m *control.Machine) { m.InsertOwn(record, callee) }, 1},
			{"removal", func(m *control.Machine) { m.RemoveOwn(record.Key) }, 0},
		} {
			source.step(func(m *control.Machine) {
				change.apply(m)
				m.FlushOwn()
				m.Out.Messages = slices.DeleteFunc(m.Out.Messages, func(e control.Envelope) bool { return e.To.ID == missed.self.ID })
			})
			time.Sleep(100 * time.Millisecond)
			if copiedCallees() == change.callees {
				t.Errorf("the %s arrived, although the test dropped its message", change.name)
			}
			testwait.Poll(t, 3*time.Second, 10*time.Millisecond, "the lists are equal", func() bool { return missed.ListHash() == source.ListHash() })
			if got := copiedCallees(); got != change.callees {
				t.Errorf("after a lost %s, the copy has %d callees, want %d", change.name, got, change.callees)
			}
		}
	})
}
