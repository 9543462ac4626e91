package control

import (
	"slices"
	"testing"

	"github.com/wamp-operator/wamp-operator/router/internal/gossip/member"
	"github.com/wamp-operator/wamp-operator/router/internal/registry"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/idle"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// kindsSent returns the kinds of the messages that m has sent since the last call.
func kindsSent(m *Machine) (kinds []MessageKind) {
	for _, e := range m.TakeOutput().Messages {
		kinds = append(kinds, e.Message.kind())
	}
	return kinds
}

// A router closes its link at a control message that it does not know.
func TestRouterOfAnOlderProtocolIsToldNothingAboutSilence(t *testing.T) {
	t.Parallel()
	for protocol, knows := range map[int]bool{member.SilenceProtocol - 1: false, member.SilenceProtocol: true} {
		m := newStandaloneMachine(nil)
		addCallee(m, 1)
		m.Register(registry.RecordKey{Realm: "r", URI: "a.own", Session: 1}, registry.Single, 0, idle.Callee{}, func(wamp.ID, error) {})
		m.EndStep()
		peer := m.AddPeer("r1.1", "r1")
		peer.Protocol = protocol
		m.LinkUp(peer.ID, peer.Replica)
		peer.Up.Store(true)
		held := registry.RecordKey{Realm: "r", URI: "a.held", Session: 2}
		m.addRecord(peer.Member, &registry.Record{Key: held, Stamp: 1, Invoke: registry.Single}, nil)
		kindsSent(m)

		m.Failover.SetSilent(1, true)
		m.Failover.announceSilentCallees()
		m.Failover.onHostProbe(1)
		held.Session = 1
		awaited := m.Failover.awaitedSession(&pendingRegistration{key: held, callee: idle.Callee{}, askedAt: m.Now})
		sent := kindsSent(m)
		for _, kind := range []MessageKind{kindSilentCallees, kindHostReachable, kindHostProbe} {
			if slices.Contains(sent, kind) != knows {
				t.Errorf("protocol %d: the kinds %v were sent, want %d among them: %t", protocol, sent, kind, knows)
			}
		}
		if (awaited != 0) != knows {
			t.Errorf("protocol %d: the REGISTER waits for session %d, want a wait: %t", protocol, awaited, knows)
		}
	}
}

// The workers of a large pool can fall silent with each call.
func TestSilentWorkersChangeNoListAndShareOneMessage(t *testing.T) {
	t.Parallel()
	const workers = 10_000
	m := newStandaloneMachine(nil)
	for session := wamp.ID(1); session <= workers; session++ {
		m.Register(registry.RecordKey{Realm: "r", URI: "a.pool", Session: session}, registry.Random, 0, idle.Callee{}, func(wamp.ID, error) {})
		m.EndStep()
	}
	m.AddPeer("r1.1", "r1").Protocol = member.CurrentProtocol
	m.LinkUp("r1.1", "r1")
	kindsSent(m)
	pool, _ := m.Table.Find(registry.ProcedureKey{Realm: "r", URI: "a.pool"})
	list := pool.Callees()

	for session := wamp.ID(1); session < workers; session++ {
		m.Failover.SetSilent(session, true)
	}
	m.Failover.announceSilentCallees()
	if sent := kindsSent(m); len(sent) != 1 || pool.Callees() != list {
		t.Errorf("%d messages were sent, and the list was replaced: %t; want one message and the same list", len(sent), pool.Callees() != list)
	}
	chosen := list.Choose(0, &registry.Skip{Random: func(int) int { return 0 }, Silent: m.Table.Silent.Load()})
	if chosen.Session != workers {
		t.Errorf("session %d was chosen, want %d, which alone answers pings", chosen.Session, workers)
	}
}
