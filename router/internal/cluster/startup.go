package cluster

import (
	"time"

	"github.com/wamp-operator/wamp-operator/router/internal/cluster/control"
	"github.com/wamp-operator/wamp-operator/router/internal/gossip"
	"github.com/wamp-operator/wamp-operator/router/internal/gossip/founding"
)

// waitingLogInterval is the minimum interval between log messages that say why a starting replica does not serve yet.
const waitingLogInterval = 3 * time.Second

// SetPeers replaces Network.Peers, which holds the expected number, name prefix and addresses of the replicas.
func (n *Node) SetPeers(p founding.Peers) {
	if n.gossip != nil {
		n.gossip.Search.SetPeers(p)
	}
	n.step(func(m *control.Machine) {
		m.SetNamePrefix(p.NamePrefix)
		m.EndStep()
	})
}

// Lookup returns the result of the last DNS lookup of the names in Network.Join.
func (n *Node) Lookup() gossip.Lookup {
	if n.gossip == nil {
		return gossip.Lookup{}
	}
	return n.gossip.Search.LastLookup()
}

// AddressConflict names a live router of another name that announces this router's address, or returns "".
func (n *Node) AddressConflict() string {
	if n.gossip == nil {
		return ""
	}
	return n.gossip.Search.Findings().AddressConflict
}

// waitToServe checks repeatedly whether this replica may serve, until it does. Each check is queued
// behind the membership events, so that it considers all members found so far.
func (n *Node) waitToServe() {
	start := time.Now()
	loggedReason := ""
	loggedAt := start
	for !n.gossip.Search.Serving() {
		state := n.gossip.Search.Findings()
		check := gossip.Event{Findings: &state, Done: make(chan struct{})}
		n.gossip.Deliver(check)
		select {
		case <-n.ctx.Done():
			return
		case <-check.Done:
		}
		why := n.gossip.Search.Waiting()
		if why != "" && why != loggedReason && time.Since(loggedAt) >= waitingLogInterval {
			loggedReason = why
			loggedAt = time.Now()
			n.logger.Info("this router does not serve yet", "waiting", why)
		}
		pause := tickInterval
		if time.Since(start) < time.Second {
			pause = tickInterval / 4 // poll faster at first: the other routers are usually found within a second
		}
		select {
		case <-n.ctx.Done():
			return
		case <-time.After(pause):
		}
	}
}

func (n *Node) tryToServe(state *founding.Findings) {
	var why string
	n.step(func(m *control.Machine) { why = m.TryToServe(&n.startupState, state) })
	n.gossip.Search.SetWaiting(why)
}
