package control

import (
	"testing"

	"github.com/wamp-operator/wamp-operator/router/internal/registry"
)

// When two callees conflict after a split, the loser is revoked only after the survivor's router has answered a probe.
// The survivor may have left during the split, and revoking the other callee would then leave none.
func TestRivalIsRevokedOnlyAfterTheSurvivorsRouterHasAnswered(t *testing.T) {
	t.Parallel()
	m := newStandaloneMachine(nil)
	ofSurvivor := m.AddPeer("r1.1", "r1")
	ofRival := m.AddPeer("r2.1", "r2")
	for _, peer := range m.Peers {
		peer.Linked = true
		peer.greeted = true
	}
	p := m.Table.FindOrAdd(registry.ProcedureKey{Realm: "r", URI: "com.book"})
	m.Table.UpdateCallees(p, &registry.Entry{Stamp: 10, Session: 1, Invoke: registry.Single, Member: ofSurvivor.Member}, nil)
	m.Table.UpdateCallees(p, &registry.Entry{Stamp: 20, Session: 2, Invoke: registry.Single, Member: ofRival.Member}, nil)
	m.noteConflictingCallees(p)
	attempt := func(to *Peer) Message {
		t.Helper()
		m.Out.Messages = nil
		m.revokeConflictingCallees(p, m.conflicts[p.ID])
		if len(m.Out.Messages) != 1 || m.Out.Messages[0].To != to {
			t.Fatalf("sent %+v, want one message to %s", m.Out.Messages, to.Replica)
		}
		return m.Out.Messages[0].Message
	}

	first := attempt(ofSurvivor).(*probe)
	m.onProbeReply(ofSurvivor, &probeReply{Probe: first.Probe + 1}) // A reply with the wrong probe number must be ignored.
	m.Now = m.Now.Add(RivalRetry)
	second := attempt(ofSurvivor).(*probe)
	m.onProbeReply(ofSurvivor, &probeReply{Probe: second.Probe})
	if revoked := attempt(ofRival).(*revokeRequest); revoked.Stamp != 20 {
		t.Errorf("revoked the callee with the stamp %d, want 20", revoked.Stamp)
	}
}
