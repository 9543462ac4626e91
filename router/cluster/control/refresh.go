package control

import (
	"slices"
	"time"

	"github.com/wamp-operator/wamp-operator/router/cluster/registry"
)

// A change that a replica has confirmed to its client is in that replica's record list, but may still be in transit to the
// other replicas. An operation that must see all such changes first sends a probe to every member. Each answer arrives
// behind that member's earlier changes. Operations that start at the same time share a probe.

// pendingRefresh is a Refresh in progress, which waits for all linked members to answer a probe.
type pendingRefresh struct {
	probe   uint64
	missing map[*Peer]uint64 // members that have not answered, with their linkCount
	since   time.Time
	then    []func()
}

// Refresh calls the function then, within a step, once this router has received all changes that the other replicas have
// confirmed to their clients so far. It waits at most a second for a replica that does not answer.
func (m *Machine) Refresh(then func()) { m.nextRefreshCallbacks = append(m.nextRefreshCallbacks, then) }

// advanceRefresh completes the pending Refresh if all members have answered or AckTimeout has passed, and starts the next
// one.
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
		if len(m.nextRefreshCallbacks) == 0 {
			return
		}
		m.lastProbe++
		m.refreshing = &pendingRefresh{probe: m.lastProbe, missing: map[*Peer]uint64{}, since: m.Now, then: m.nextRefreshCallbacks}
		m.nextRefreshCallbacks = nil
		for _, p := range m.Peers {
			if p.Linked {
				m.refreshing.missing[p] = p.linkCount
				m.Send(p, &probe{Probe: m.lastProbe})
			}
		}
	}
}

// onRefreshProbed records that p has answered probe, so that the pending Refresh no longer waits for p.
func (m *Machine) onRefreshProbed(p *Peer, probe uint64) {
	if r := m.refreshing; r != nil && probe >= r.probe {
		delete(r.missing, p)
	}
	p.answeredProbe = max(p.answeredProbe, probe)
}

// mayHaveEnded reports whether a procedure has callees or pending grants whose sessions may have ended without this member
// knowing yet. Callees at this member and at asking are known to be current.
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
