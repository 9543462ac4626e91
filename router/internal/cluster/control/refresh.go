package control

import (
	"slices"
	"time"

	"github.com/wamp-operator/wamp-operator/router/internal/registry"
)

// A registry change that a router has confirmed to its client may still be in transit to the other routers. An operation
// that must see all such changes first sends a probe to every router. Each answer arrives behind that router's earlier
// changes. Operations that start at the same time share a probe.

// pendingRefresh is a wait for the other routers' latest registry changes. They have arrived when all connected routers have
// answered a probe message.
type pendingRefresh struct {
	probe        uint64
	awaitedPeers map[*Peer]uint64 // maps each peer that has not answered to its connection count, which reveals a reconnect
	since        time.Time
	callbacks    []func()
}

// Refresh runs the callback, with the Machine locked, once this router has received all registry changes that the other
// routers have confirmed to their clients so far. It waits at most a second for a router that does not answer.
func (m *Machine) Refresh(then func()) { m.nextRefreshCallbacks = append(m.nextRefreshCallbacks, then) }

// advanceRefresh runs the callbacks that wait for the other routers' latest registry changes, once all routers have answered
// a probe or AckTimeout has passed. It then sends a new probe if further callbacks wait.
func (m *Machine) advanceRefresh() {
	for {
		if r := m.currentRefresh; r != nil {
			for p, links := range r.awaitedPeers {
				if !p.Linked || p.linkCount != links {
					delete(r.awaitedPeers, p)
				}
			}
			if len(r.awaitedPeers) > 0 && m.Now.Sub(r.since) < AckTimeout {
				return
			}
			m.currentRefresh = nil
			m.lastRefreshProbe = r.probe
			for _, then := range r.callbacks {
				then()
			}
		}
		if len(m.nextRefreshCallbacks) == 0 {
			return
		}
		m.lastProbe++
		m.currentRefresh = &pendingRefresh{probe: m.lastProbe, awaitedPeers: map[*Peer]uint64{}, since: m.Now, callbacks: m.nextRefreshCallbacks}
		m.nextRefreshCallbacks = nil
		for _, p := range m.Peers {
			if p.Linked {
				m.currentRefresh.awaitedPeers[p] = p.linkCount
				m.Send(p, &probe{Probe: m.lastProbe})
			}
		}
	}
}

// onRefreshProbeReply records that the router p has answered the message numbered probe, which shows that its earlier registry
// changes have arrived.
func (m *Machine) onRefreshProbeReply(p *Peer, probe uint64) {
	if r := m.currentRefresh; r != nil && probe >= r.probe {
		delete(r.awaitedPeers, p)
	}
	p.answeredProbe = max(p.answeredProbe, probe)
}

// mayHaveStaleCallees reports whether a procedure has registered or approved callees at other routers, whose sessions may
// have ended without this router knowing yet. The parameter asking is the router that requests a new registration. Its
// registered callees are ignored, since they are known to be current.
func (m *Machine) mayHaveStaleCallees(key registry.ProcedureKey, asking *Peer) bool {
	if slices.ContainsFunc(m.pendingGrants[key], func(g pendingGrant) bool { return g.to != m.Self.ID }) {
		return true
	}
	p, ok := m.Table.Find(key)
	if !ok {
		return false
	}
	for _, e := range p.Callees().Entries {
		if e.Member != m.Self && (asking == nil || e.Member != asking.Member) {
			return true
		}
	}
	return false
}
