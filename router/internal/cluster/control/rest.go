package control

import (
	"slices"
	"time"

	"github.com/wamp-operator/wamp-operator/router/internal/registry"
)

// MayRest reports whether no Tick has anything to do before the given time, unless an input arrives first. It must be called
// right after Tick. Expired records may still be dropped a little later than with regular ticks.
//
// Each state that waits for a tick or a timeout must be listed here.
func (m *Machine) MayRest(until time.Time) bool {
	isUnsettled := func(p *Peer) bool {
		confirmedUntil := p.LastConfirmed.Load() + int64(registry.LeaseDuration)
		return !p.Linked || !p.Synced || !p.Up.Load() || m.Now.Before(p.syncedAt.Add(replayTime)) ||
			confirmedUntil <= registry.MonotonicNanos(until) || p.postponedSlotClaim != nil
	}
	return m.State == Ready && !slices.ContainsFunc(m.Peers, isUnsettled) &&
		m.ownsItsSlots(until) && !m.hasOpenRequests() && m.Failover.mayRest(until)
}

// ownsItsSlots reports whether this router has all slots that it should own, and keeps its majority until the given time.
func (m *Machine) ownsItsSlots(until time.Time) bool {
	return m.currentSlotClaim == nil && !m.slotsChanged && m.ownershipCheck == nil && m.orphanedSlots.slots.Empty() &&
		m.linkMissingSince.IsZero() && !m.Now.Before(m.unseenLeasesEndAt) && m.minoritySince.IsZero() && !m.rejoining &&
		m.Table.HasLease(until)
}

// hasOpenRequests reports whether a request of a client or of another router, or a change of the registry, is unfinished.
func (m *Machine) hasOpenRequests() bool {
	open := len(m.pendingRegistrations) + len(m.confirmations) + len(m.blockedRegistrations.queues) +
		len(m.queuedRegisterRequests) + len(m.postponedRegisterRequests) + len(m.conflicts) + len(m.nextRefreshCallbacks)
	return open > 0 || m.currentRefresh != nil || m.Own.Flushed != m.Own.Version
}

func (f *Failover) mayRest(until time.Time) bool {
	open := len(f.dirty) + len(f.dirtyAtTick) + len(f.unfinishedElections) + len(f.forwardedSwitchovers) + len(f.localSwitchovers) +
		len(f.deferredRegistrations) + len(f.displacements.waiting) + len(f.liveness.pings)
	return open == 0 && !f.silence.changed && f.election.MayRest(until)
}
