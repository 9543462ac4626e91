package control

import (
	"fmt"
	"slices"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/rules/majority"
	"github.com/wamp-operator/wamp-operator/router/internal/registry"
)

// State is the lifecycle stage of a member: Joining, Ready or Draining.
type State uint8

const (
	Joining  State = iota // the router may still lack some peers' registry records
	Ready                 // the member serves, and owns its share of the procedures
	Draining              // the router is stopping; others take over the procedures that it owns
)

// SetTime sets the Machine's clock for the next input. After a long pause of the process, it starts to check whether other
// routers have taken over the procedures that this router owns. No check is needed if the router was only busy, and peers
// have confirmed its heartbeats meanwhile.
func (m *Machine) SetTime(now time.Time) {
	before := m.Now
	m.Now = now
	m.Failover.election.SetTime(now)
	if m.started.IsZero() {
		m.started = now
	}
	if !before.IsZero() && now.Sub(before) > registry.StepTimeout && !m.Table.HeartbeatConfirmedSince(now.Add(-registry.LeaseDuration)) {
		m.logger.Warn("process was paused or starved of CPU; checking with the other routers whether it still owns its slots", "duration", now.Sub(before))
		m.checkOwnership(before)
		m.Failover.resumedAt = now
	}
	m.Table.LastStep.Store(registry.MonotonicNanos(now))
}

// AllowReady records that the search for other routers is complete. This router then becomes ready as soon as all peers'
// registry records have arrived.
func (m *Machine) AllowReady() {
	m.readyAllowed = true
	m.EndStep()
}

func (m *Machine) becomeReady() {
	if m.State != Joining || !m.readyAllowed {
		return
	}
	for _, p := range m.Peers {
		if p.Replica == m.Self.Replica && p.linkCount == 0 {
			continue // p is an earlier process of this replica, which gossip has not declared dead yet
		}
		if !p.Gone && !p.Synced {
			return
		}
	}
	m.setState(Ready)
}

// WaitingFor returns a human-readable reason why this member is not ready or does not own its share of the procedures yet.
// Otherwise it returns "".
func (m *Machine) WaitingFor() string {
	switch {
	case m.Settled():
		return ""
	case m.State == Draining:
		return "leaving the cluster"
	case m.State == Ready:
		return "claiming its share of the procedures"
	}
	for _, p := range m.Peers {
		if !p.Gone && !p.Synced {
			return fmt.Sprintf("the list of router %s has not arrived", p.Replica)
		}
	}
	return "joining the cluster"
}

// Drain makes the member hand its slots (hash buckets of procedures) over to other members before it stops.
func (m *Machine) Drain() {
	m.setState(Draining)
	m.Self.Draining.Store(true)
	m.EndStep()
}

func (m *Machine) setState(s State) {
	m.State = s
	m.membershipChanged = true
	m.Broadcast(&stateChange{State: s})
}

func (m *Machine) onState(p *Peer, s State) {
	p.state = s
	p.Draining.Store(s == Draining)
	// A router announces its configured cluster size before it becomes ready. So if a ready router has announced none, its
	// configuration sets no size.
	if s == Ready {
		p.Size.CompareAndSwap(majority.UnknownSize, 0)
	}
	m.membershipChanged = true
}

// Settled reports whether the member is ready and owns its share of the slots (hash buckets of procedures).
func (m *Machine) Settled() bool {
	if m.State != Ready || m.currentSlotClaim != nil {
		return false
	}
	settled := true
	m.CandidateSlots.Each(func(s registry.SlotID) { settled = settled && m.Table.Slots[s].Active.Load() != 0 })
	return settled
}

// Drained reports whether this member has handed over all of its slots (hash buckets of procedures), or no other member
// could take them.
func (m *Machine) Drained() bool {
	if !slices.ContainsFunc(m.Peers, func(p *Peer) bool { return p.Live() && p.state == Ready }) {
		return true
	}
	for i := range m.Table.Slots {
		if m.Table.Slots[i].Active.Load() != 0 {
			return false
		}
	}
	return true
}
