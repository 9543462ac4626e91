package cluster

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/testing/must"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/control"
	"github.com/wamp-operator/wamp-operator/router/internal/gossip/founding"
	"github.com/wamp-operator/wamp-operator/router/internal/gossip/member"
	"github.com/wamp-operator/wamp-operator/router/internal/registry"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/memnet"
)

// withTwoNodes runs a test on two linked nodes.
func withTwoNodes(t *testing.T, test func(t *testing.T, a, b *Node)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		net := memnet.New(1)
		a, _ := startWithVersions(t, net, 1, member.Versions{})
		b, _ := startWithVersions(t, net, 2, member.Versions{})
		time.Sleep(founding.JoinWait)
		test(t, a, b)
		must.Succeed(t, a.Close())
		must.Succeed(t, b.Close())
		time.Sleep(time.Minute)
	})
}

// expectRepair makes a change at from that does not reach to. It checks that the copy is repaired, and by which lists.
func expectRepair(t *testing.T, from, to *Node, want ListCounts) {
	t.Helper()
	from.step(func(m *control.Machine) {
		m.InsertOwn(registry.Record{Key: registry.RecordKey{Kind: registry.TestamentRecord, Realm: "realm1", URI: "1", Session: 1}}, nil)
		m.FlushOwn()
		m.Out.Messages = nil
	})
	time.Sleep(5 * time.Second)
	to.core.Lock()
	copied := to.m.Peer(from.self.ID).Version
	to.core.Unlock()
	_, received := to.WholeLists()
	if copied != from.listVersion() || received != want {
		t.Errorf("the copy has version %d after the lists %+v, want %d after %+v", copied, received, from.listVersion(), want)
	}
}

// The exchange succeeds, but its part is dropped, as if memberlist had refused to merge it.
func TestNextLinkCarriesAPushedListThatWasLost(t *testing.T) {
	t.Parallel()
	withTwoNodes(t, func(t *testing.T, a, b *Node) {
		b.core.Lock()
		b.core.LinkTo(a.self.ID).(*nodeLink).lists.inbox.Close()
		b.core.Unlock()
		expectRepair(t, a, b, ListCounts{Link: 1})
	})
}
