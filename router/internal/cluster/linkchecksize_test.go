package cluster

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/wamp-operator/wamp-operator/router/internal/cluster/wire"
	"github.com/wamp-operator/wamp-operator/router/internal/gossip/founding"
	"github.com/wamp-operator/wamp-operator/router/internal/gossip/member"
	"github.com/wamp-operator/wamp-operator/router/internal/registry"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/memnet"
)

// The answer to a link check must not overtake the announcement of a larger cluster size.
func TestGrownRouterAnswersLinkChecksAfterAConfirmedHeartbeat(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		net := memnet.New(3)
		holder, _ := startWithVersions(t, net, 1, member.Versions{})
		voter, _ := startWithVersions(t, net, 2, member.Versions{})
		holder.SetQuorum(2)
		voter.SetQuorum(2)
		time.Sleep(founding.JoinWait)
		to := holder.table.Member(voter.self.Hash)
		answers := func() bool {
			sent := registry.MonotonicNanos(time.Now())
			wire.Send(to, nil, wire.Fence{Number: linkCheckBit | uint64(sent)})
			time.Sleep(time.Second)
			return to.LastLinkCheck.Load() == sent
		}
		if !answers() {
			t.Error("a link check is not answered")
		}
		voter.SetQuorum(3)
		if answers() {
			t.Error("a link check is answered right after the size has grown")
		}
		if !answers() {
			t.Error("a link check is not answered a second after the size has grown")
		}
		for _, n := range []*Node{holder, voter} {
			if err := n.Close(); err != nil {
				t.Error(err)
			}
		}
		time.Sleep(time.Minute)
	})
}
