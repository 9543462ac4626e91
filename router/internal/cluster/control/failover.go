package control

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/wamp-operator/wamp-operator/router/internal/failover/election"
	"github.com/wamp-operator/wamp-operator/router/internal/registry"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// Package election decides which callee is active. This file passes inputs to the election and performs its output. host.go
// implements election.Host, and observe.go reports changes of the active callee.

// SetRules tells the election of active callees which procedures a service's instances may omit, and which procedures each
// role may register. The rules take effect with the next SetDeclared.
func (m *Machine) SetRules(rules election.Rules) { m.election.SetRules(rules) }

// NoteRevoked records that a session of this router is about to lose a registration for lack of permission.
func (m *Machine) NoteRevoked(procedure registry.ProcedureKey, session wamp.ID) {
	m.election.NoteRevoked(procedure, session)
}

// MissingPermissions returns the required procedures and patterns of a service that role may not register.
func (m *Machine) MissingPermissions(service registry.ProcedureKey, role string) []registry.ProcedureKey {
	return m.election.MissingPermissions(service, role)
}

// CheckElection returns an error if the election of active callees violates one of its invariants. Tests call it between
// inputs.
func (m *Machine) CheckElection() error { return m.election.Check() }

// failoverState holds the Machine's failover state outside of package election: tracked active callees, switchovers and
// pings.
type failoverState struct {
	trackers map[wamp.ID]*activeCalleeTracker
	// dirty holds the procedures whose active callee is checked for a change after the current input, and dirtyAtTick those
	// checked at the next tick.
	dirty, dirtyAtTick map[wamp.ID]struct{}
	// unfinishedElections maps the key of each failover election that has unfinished work to its procedure's ID. A change of that
	// procedure's active callee is reported only when the work is done.
	unfinishedElections map[registry.ProcedureKey]wamp.ID
	members             election.PeerSummary
	resumedAt           time.Time // the end of the last pause of the process
	// peers is a reused buffer for the result of electionHost.Peers.
	peers []*registry.Member
	// forwardedSwitchovers were sent to the active callee's router, and wait for its answer. localSwitchovers are performed
	// by this router.
	forwardedSwitchovers []*forwardedSwitchover
	localSwitchovers     map[uint64]localSwitchover
	// deferredRegistrations holds the REGISTERs that wait until the other instances of a service with the policy single have finished
	// registering.
	deferredRegistrations []*serviceRegistration
	displacements         displacements
	liveness              pingState
}

func newFailoverState() failoverState {
	return failoverState{
		trackers: map[wamp.ID]*activeCalleeTracker{}, dirty: map[wamp.ID]struct{}{}, dirtyAtTick: map[wamp.ID]struct{}{},
		unfinishedElections: map[registry.ProcedureKey]wamp.ID{},
		localSwitchovers:    map[uint64]localSwitchover{}, liveness: newPingState(),
		displacements: displacements{revoked: map[registry.RecordKey]time.Time{}},
	}
}

func (m *Machine) tickFailover() {
	m.election.Tick()
	m.expirePings()
	m.retryDeferredRegistrations()
	m.retryDisplacements()
	maps.Copy(m.failover.dirty, m.failover.dirtyAtTick)
	clear(m.failover.dirtyAtTick)
}

func (m *Machine) summarizeMembers() election.PeerSummary {
	quorum := m.Table.Quorum.Load()
	s := election.PeerSummary{Hash: uint64(m.Table.MinSize.Load())<<32 | uint64(quorum)<<8 | uint64(m.State), CutOff: true}
	recent := registry.MonotonicNanos(m.Now.Add(-registry.LeaseDuration))
	reached := m.Table.Side()
	for _, p := range m.Peers {
		backs := quorum != 0 && max(p.LastConfirmed.Load(), p.LastLinkCheck.Load()) > recent
		if backs {
			reached.Add(p.Voter())
		}
		votesValid := quorum != 0 && p.Linked
		state := p.linkCount ^ uint64(p.MinSize.Load())<<32 ^ uint64(p.Size.Load())<<44
		for _, bit := range [...]bool{p.Up.Load(), p.Draining.Load(), backs, votesValid} {
			state <<= 1
			if bit {
				state++
			}
		}
		s.Hash += registry.Score(p.Hash+state, 0)
		s.CutOff = s.CutOff && !p.Up.Load()
		if p.Linked && (!p.Synced || m.Now.Before(p.syncedAt.Add(replayTime))) {
			s.RegistrationsPending = true
		}
	}
	s.CutOff = s.CutOff || !m.Table.HasLease(m.Now) && !reached.IsMajority()
	return s
}

// runElection runs the election of active callees after an input, sends its messages, and reports the changes of active
// callees.
func (m *Machine) runElection() {
	members := m.summarizeMembers()
	if members != m.failover.members {
		m.failover.members = members
		m.election.SetPeerSummary(members)
		// Let the election recheck whether it knows every router's registrations. That depends on the cluster sizes that the
		// routers announce, which can arrive after the registrations.
		m.election.NoteRegistrationsReceived()
		m.scheduleAllActiveChecks()
	}
	m.election.Run()
	m.reportActiveChanges()
	m.applyElectionOutput()
	m.failLostSwitchovers()
}

// applyElectionOutput sends the messages and queues the callbacks that the election has produced.
func (m *Machine) applyElectionOutput() {
	out := m.election.Out
	m.election.Out = election.Output{}
	if len(out.Messages) > 0 {
		m.FlushOwn()
	}
	for _, e := range out.Messages {
		to := m.Peer(e.To.ID)
		if to != nil {
			m.sendAfterTransfer(to, electionMessage(e.Message))
		}
	}
	for _, a := range out.Grants {
		m.Out.Callbacks = append(m.Out.Callbacks, func() { a.Done(a.Grant) })
	}
	for _, o := range out.Outcomes {
		m.failover.localSwitchovers[o.Number].answer(o.Switched)
		delete(m.failover.localSwitchovers, o.Number)
	}
	m.Out.Callbacks = append(m.Out.Callbacks, out.Callbacks...)
	m.Out.ChangedProcedures = append(m.Out.ChangedProcedures, out.Changed...)
}

// SetDeclared replaces the settings from WampProcedures and WampServices, and applies them to the registered procedures.
func (m *Machine) SetDeclared(declared map[registry.ProcedureKey]registry.Declaration) {
	next := make(map[registry.ProcedureKey]*registry.Declaration, len(declared))
	for k, d := range declared {
		next[k] = &d
	}
	m.applyDeclarations(m.Table.SetDeclared(next))
	m.EndStep()
}

// applyDeclarations recomputes the callee lists of all procedures to which a WampProcedure or WampService applies now, or
// applied in previous.
func (m *Machine) applyDeclarations(previous map[registry.ProcedureKey]*registry.Declaration) {
	concerned := map[*registry.Procedure]struct{}{}
	hasServices := false
	for _, keys := range []map[registry.ProcedureKey]*registry.Declaration{previous, m.Table.Declarations()} {
		for k := range keys {
			if k.IsService() {
				hasServices = true
				m.Out.ChangedProcedures = append(m.Out.ChangedProcedures, k)
			}
			p, ok := m.Table.Find(k)
			if ok {
				concerned[p] = struct{}{}
			}
		}
	}
	hasStanding := func(e *registry.Entry) bool { return *e.Standing() != registry.Standing{} }
	if hasServices || m.election.HasServiceRegistrations() { // a service's patterns also match procedures that it does not name
		m.Table.Procedures.Each(func(_ wamp.ID, p *registry.Procedure) {
			if m.Table.Declaration(p.Key) != nil || p.Callees().Find(hasStanding) != nil {
				concerned[p] = struct{}{}
			}
		})
	}
	procedures := slices.SortedFunc(maps.Keys(concerned), func(a, b *registry.Procedure) int { return cmp.Compare(a.ID, b.ID) })
	for _, p := range procedures {
		first := p.Record(&p.Callees().Entries[0])
		m.scheduleActiveCheck(p, &first)
		m.Table.UpdateCallees(p, nil, nil)
		m.Out.ChangedProcedures = append(m.Out.ChangedProcedures, p.Key)
	}
	m.scheduleAllActiveChecks()
	m.election.ApplyDeclarations(procedures)
}

// ownCallees yields the registrations of a session here, in the order of their ids.
func (m *Machine) ownCallees(session wamp.ID) func(yield func(*registry.Procedure, *registry.Entry) bool) {
	return func(yield func(*registry.Procedure, *registry.Entry) bool) {
		of := m.Own.sessions[session]
		if of == nil {
			return
		}
		for _, id := range slices.Sorted(maps.Keys(of.registrations)) {
			if p, ok := m.Table.Procedures.Get(id); ok && !yield(p, entryOf(p, m.Self, session)) {
				return
			}
		}
	}
}

func entryOf(p *registry.Procedure, who *registry.Member, session wamp.ID) *registry.Entry {
	return p.Callees().FindSession(who, session)
}

// SetUnreachable marks all registrations of a session here as unreachable, or removes the mark.
func (m *Machine) SetUnreachable(session wamp.ID, unreachable bool) {
	m.setUnreachable(session, unreachable)
	m.EndStep()
}

// SetUnreachableFor marks the given registrations of a session here as unreachable, and removes the mark from its others.
// registrations must be sorted.
func (m *Machine) SetUnreachableFor(session wamp.ID, registrations []wamp.ID) {
	m.markUnreachable(session, func(id wamp.ID) bool {
		_, found := slices.BinarySearch(registrations, id)
		return found
	})
	m.EndStep()
}

func (m *Machine) setUnreachable(session wamp.ID, unreachable bool) {
	m.markUnreachable(session, func(wamp.ID) bool { return unreachable })
}

func (m *Machine) markUnreachable(session wamp.ID, unreachable func(registration wamp.ID) bool) {
	for p, e := range m.ownCallees(session) {
		s := *e.Standing()
		s.Unreachable = unreachable(p.ID) && s.Service == "" // a service's instance is marked once, not for each procedure
		if s == *e.Standing() {
			continue
		}
		r := p.Record(e)
		r.Detail = s.Encode()
		m.updateRecord(m.Self, &r)
		m.Own.insert(r)
	}
}
