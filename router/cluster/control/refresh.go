package control

import (
	"slices"
	"time"

	"github.com/wamp-operator/wamp-operator/router/cluster/registry"
)

// What a client was answered is in the list of its replica, but may still be on its way to the
// others. An operation that must see it sends them a probe first. Their answer arrives behind all
// earlier changes. Operations that start at the same time share a probe.

// pendingRefresh is a probe of all members.
type pendingRefresh struct {
	probe   uint64
	missing map[*Peer]uint64 // members that have not answered, with their linkCount
	since   time.Time
	then    []func()
}

// Refresh calls then, in a step, when the lists here contain all that the other replicas have
// answered to their clients so far. It waits at most a second for a replica that does not answer.
func (m *Machine) Refresh(then func()) { m.unrefreshed = append(m.unrefreshed, then) }

// advanceRefresh completes the pending refresh if all have answered, and starts the next one.
func (m *Machine) advanceRefresh() {
	for {
		if r := m.refreshing; r != nil {
			for p, links := range r.missing {
				if !p.Linked || p.linkCount != links {
					delete(r.missing, p)
				}
			}
			if len(r.missing) > 0 && m.Now.Sub(r.since) < AckTimeout {
				return
			}
			m.refreshing = nil
			m.refreshedProbe = r.probe
			for _, then := range r.then {
				then()
			}
		}
		if len(m.unrefreshed) == 0 {
			return
		}
		m.lastProbe++
		m.refreshing = &pendingRefresh{probe: m.lastProbe, missing: map[*Peer]uint64{}, since: m.Now, then: m.unrefreshed}
		m.unrefreshed = nil
		for _, p := range m.Peers {
			if p.Linked {
				m.refreshing.missing[p] = p.linkCount
				m.Send(p, &probe{Probe: m.lastProbe})
			}
		}
	}
}

// onRefreshProbed handles the answer of a member.
func (m *Machine) onRefreshProbed(p *Peer, probe uint64) {
	if r := m.refreshing; r != nil && probe >= r.probe {
		delete(r.missing, p)
	}
	p.answeredProbe = max(p.answeredProbe, probe)
}

// mayHaveEnded reports whether a procedure has callees or grants whose sessions may have left without the owner having
// received that. It has for callees of its own replica, and of the one that asks.
func (m *Machine) mayHaveEnded(key registry.ProcedureKey, asking *Peer) bool {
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
