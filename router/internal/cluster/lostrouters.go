package cluster

import (
	"context"
	"time"

	"github.com/wamp-operator/wamp-operator/router/internal/gossip/member"
	"github.com/wamp-operator/wamp-operator/router/internal/registry"
)

const (
	// lostRouterWait is how long after the loss of its link a router is expected to be declared gone. One that other routers still
	// reach never is.
	lostRouterWait = 5 * time.Second
	// lostRouterPoll is how often AwaitLostRouters checks on such a router.
	lostRouterPoll = 50 * time.Millisecond
)

// TestamentPeers returns the other routers that are in reach, and answer a wire.NoteTestaments.
func (n *Node) TestamentPeers() (peers []*registry.Member) {
	n.core.Lock()
	defer n.core.Unlock()
	for _, p := range n.m.Peers {
		if p.Up.Load() && p.Protocol >= member.SilenceProtocol {
			peers = append(peers, p.Member)
		}
	}
	return peers
}

// AwaitLostRouters waits until each router that has just become unreachable is back or is declared gone, and the testaments of its
// sessions in the realm are published here. It returns early when ctx ends.
func (r *Realm) AwaitLostRouters(ctx context.Context) {
	for peer, deadline := range r.node.unreachablePeers() {
		for !peer.Up.Load() && !peer.Dropped.Load() && time.Now().Before(deadline) && ctx.Err() == nil {
			time.Sleep(lostRouterPoll)
		}
	}
	published := make(chan struct{})
	r.node.afterAcknowledgedMetaEvents(func(realm string) bool { return realm == r.name }, func() { close(published) })
	select {
	case <-published:
	case <-ctx.Done():
	}
}

// unreachablePeers maps each live router that is not in reach to the end of its lostRouterWait.
func (n *Node) unreachablePeers() map[*registry.Member]time.Time {
	n.core.Lock()
	defer n.core.Unlock()
	deadlines := map[*registry.Member]time.Time{}
	for _, p := range n.m.Peers {
		switch {
		case !p.Live() || p.Up.Load():
		case p.Linked:
			deadlines[p.Member] = time.Now().Add(lostRouterWait)
		default:
			deadlines[p.Member] = p.DownSince.Add(lostRouterWait)
		}
	}
	return deadlines
}
