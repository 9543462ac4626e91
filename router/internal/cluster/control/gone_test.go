package control

import (
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/router/internal/gossip/member"
	"github.com/wamp-operator/wamp-operator/router/internal/registry"
)

// A router that returns hears of a loss from one peer, while another has not listed its links yet.
func TestLostRouterKeepsItsLeaseFromTheLatestReportedLoss(t *testing.T) {
	t.Parallel()
	m := &Machine{}
	m.Now = time.Unix(1000, 0)
	m.Self = registry.NewMember("self", "self")
	m.Table = registry.New()
	m.Table.Quorum.Store(5)
	lost := m.AddPeer("lost", "lost")
	lost.linkCount = 1
	silent := m.AddPeer("silent", "silent")
	silent.Linked = true
	silent.state = Ready
	witness := m.AddPeer("witness", "witness")
	witness.Linked = true
	witness.greeted = true

	m.Now = m.Now.Add(LeaseExpiry)
	m.onLinkChange(witness, &linkChange{Member: lost.ID, Lost: true})
	if m.hasLostMajority(lost) {
		t.Error("hasLostMajority = true right after the report, want false")
	}
	m.Now = m.Now.Add(LeaseExpiry)
	if !m.hasLostMajority(lost) {
		t.Error("hasLostMajority = false after LeaseExpiry, want true")
	}
}

// A lost router's lease must be honored if more routers run than the configured size. With a size of three, the lost
// router and a fourth router that has not stopped yet may form a second majority.
func TestLostRouterKeepsItsLeaseThroughASurplusRouter(t *testing.T) {
	t.Parallel()
	now := time.Unix(1000, 0)
	longAgo := now.Add(-2 * LeaseExpiry)
	peer := func(name string) *Peer {
		return &Peer{Member: &registry.Member{ID: member.ID(name), Replica: name}}
	}
	witness := peer("witness")
	witness.Linked = true
	witness.greeted = true
	lost := peer("lost")
	lost.DownSince = now
	lost.unlinkedAt = map[member.ID]time.Time{"self": longAgo, "witness": longAgo}
	m := &Machine{}
	m.Now = now
	m.Self = peer("self").Member
	m.Table = &registry.Table{}
	m.Table.Quorum.Store(3)

	m.Peers = []*Peer{witness, lost}
	if !m.hasLostMajority(lost) {
		t.Error("hasLostMajority = false with three routers, want true")
	}
	surplus := peer("surplus")
	lost.unlinkedAt[surplus.ID] = now
	m.Peers = append(m.Peers, surplus)
	if m.hasLostMajority(lost) {
		t.Error("hasLostMajority = true with four routers, want false while the lease may last")
	}
}
