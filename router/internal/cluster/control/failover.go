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

// Failover is the part of a Machine that deals with active callees. It runs their election, reports changes, performs
// switchovers, pings callees, and holds the REGISTERs that wait for another instance. Its inputs are steps of the Machine, and
// leave their actions in the Machine's Out.
type Failover struct {
	m        *Machine
	election *election.Machine

	trackers map[wamp.ID]*activeCalleeTracker
	// dirty holds the procedures whose active callee is checked for a change after the current input, and dirtyAtTick those
	// checked at the next tick.
	dirty, dirtyAtTick map[wamp.ID]struct{}
	// unfinishedElections maps the key of each failover election that has unfinished work to its procedure's ID. A change of that
	// procedure's active callee is reported only when the work is done.
	unfinishedElections map[registry.ProcedureKey]wamp.ID
	members             election.PeerSummary
	resumedAt           time.Time // the end of the last pause of the process
	// peers is a reused buffer for the result of Peers.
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
	silence               ownSilence
	// policyChanged is true if a callee has changed the policy of a service's procedure by coming or leaving.
	policyChanged bool
}

func newFailover(m *Machine) *Failover {
	f := &Failover{
		m:        m,
		trackers: map[wamp.ID]*activeCalleeTracker{}, dirty: map[wamp.ID]struct{}{}, dirtyAtTick: map[wamp.ID]struct{}{},
		unfinishedElections: map[registry.ProcedureKey]wamp.ID{},
		localSwitchovers:    map[uint64]localSwitchover{}, liveness: newPingState(),
		silence:       ownSilence{sessions: map[wamp.ID]struct{}{}},
		displacements: displacements{revoked: map[registry.RecordKey]time.Time{}},
	}
	f.election = election.New(f, m.Table, m.Self, m.logger)
	return f
}

// SetRules sets, for the election of active callees, which procedures a service's instances may omit, and which procedures each
// role may register. The rules take effect with the next SetDeclared.
func (f *Failover) SetRules(rules election.Rules) { f.election.SetRules(rules) }

// NoteRevoked records that a session of this router is about to lose a registration for lack of permission.
func (f *Failover) NoteRevoked(procedure registry.ProcedureKey, session wamp.ID) {
	f.election.NoteRevoked(procedure, session)
}

// MissingPermissions returns the required procedures and patterns of a service that role may not register.
func (f *Failover) MissingPermissions(service registry.ProcedureKey, role string) []registry.ProcedureKey {
	return f.election.MissingPermissions(service, role)
}

func (f *Failover) tick() {
	f.election.Tick()
	f.expirePings()
	f.announceSilentCallees()
	f.retryDeferredRegistrations()
	f.retryDisplacements()
	maps.Copy(f.dirty, f.dirtyAtTick)
	clear(f.dirtyAtTick)
}

func (f *Failover) summarizeMembers() election.PeerSummary {
	quorum := f.m.Table.Quorum.Load()
	s := election.PeerSummary{Hash: uint64(f.m.Table.MinSize.Load())<<32 | uint64(quorum)<<8 | uint64(f.m.State), CutOff: true}
	recent := registry.MonotonicNanos(f.m.Now.Add(-registry.LeaseDuration))
	reached := f.m.Table.Side()
	for _, p := range f.m.Peers {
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
		if p.Linked && (!p.Synced || f.m.Now.Before(p.syncedAt.Add(replayTime))) {
			s.RegistrationsPending = true
		}
	}
	s.CutOff = s.CutOff || !f.m.Table.HasLease(f.m.Now) && !reached.IsMajority()
	return s
}

// runElection runs the election of active callees after an input, sends its messages, and reports the changes of active
// callees.
func (f *Failover) runElection() {
	members := f.summarizeMembers()
	if members != f.members {
		f.members = members
		f.election.SetPeerSummary(members)
		// Let the election recheck whether it knows every router's registrations. That depends on the cluster sizes that the
		// routers announce, which can arrive after the registrations.
		f.election.NoteRegistrationsReceived()
		f.scheduleAllActiveChecks()
	}
	f.election.Run()
	f.reportActiveChanges()
	f.applyElectionOutput()
	f.failLostSwitchovers()
}

// applyElectionOutput sends the messages and queues the callbacks that the election has produced.
func (f *Failover) applyElectionOutput() {
	out := f.election.Out
	f.election.Out = election.Output{}
	if len(out.Messages) > 0 {
		f.m.FlushOwn()
	}
	for _, e := range out.Messages {
		to := f.m.Peer(e.To.ID)
		if to != nil {
			f.m.sendAfterTransfer(to, electionMessage(e.Message))
		}
	}
	for _, a := range out.Grants {
		f.m.Out.Callbacks = append(f.m.Out.Callbacks, func() { a.Done(a.Grant) })
	}
	for _, o := range out.Outcomes {
		f.localSwitchovers[o.Number].answer(o.Switched)
		delete(f.localSwitchovers, o.Number)
	}
	f.m.Out.Callbacks = append(f.m.Out.Callbacks, out.Callbacks...)
	f.m.Out.ChangedProcedures = append(f.m.Out.ChangedProcedures, out.Changed...)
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
	if hasServices || m.Failover.election.HasServiceRegistrations() { // a service's patterns also match procedures that it does not name
		m.Table.Procedures.Each(func(_ wamp.ID, p *registry.Procedure) {
			if m.Table.Declaration(p.Key) != nil || p.Callees().Find(hasStanding) != nil {
				concerned[p] = struct{}{}
			}
		})
	}
	procedures := slices.SortedFunc(maps.Keys(concerned), func(a, b *registry.Procedure) int { return cmp.Compare(a.ID, b.ID) })
	for _, p := range procedures {
		first := p.Record(&p.Callees().Entries[0])
		m.Failover.scheduleActiveCheck(p, &first)
		m.Table.UpdateCallees(p, nil, nil)
		m.Out.ChangedProcedures = append(m.Out.ChangedProcedures, p.Key)
	}
	m.Failover.scheduleAllActiveChecks()
	m.Failover.election.ApplyDeclarations(procedures)
}

// notePolicyChange checks whether the callees of p, which were those in previous, have another policy now. Under enforcement
// Require, an edit of invoke takes effect only when the last callee that has named the old policy leaves.
func (f *Failover) notePolicyChange(p *registry.Procedure, previous *registry.CalleeList) {
	list := p.Callees()
	if len(previous.Entries) == 0 || len(list.Entries) == 0 || previous.Invoke == list.Invoke {
		return
	}
	if d := f.m.Table.Declaration(p.Key); d != nil && d.Service != "" {
		f.policyChanged = true
	}
}

// applyPolicyChanges regroups the elections after notePolicyChange has found a change, as if the edit had just arrived.
func (f *Failover) applyPolicyChanges() {
	if f.policyChanged {
		f.policyChanged = false
		f.m.applyDeclarations(nil)
	}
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
func (f *Failover) SetUnreachable(session wamp.ID, unreachable bool) {
	f.setUnreachable(session, unreachable)
	f.m.EndStep()
}

// SetUnreachableFor marks the given registrations of a session here as unreachable, and removes the mark from its others.
// registrations must be sorted.
func (f *Failover) SetUnreachableFor(session wamp.ID, registrations []wamp.ID) {
	f.markUnreachable(session, func(id wamp.ID) bool {
		_, found := slices.BinarySearch(registrations, id)
		return found
	})
	f.m.EndStep()
}

func (f *Failover) setUnreachable(session wamp.ID, unreachable bool) {
	f.markUnreachable(session, func(wamp.ID) bool { return unreachable })
}

func (f *Failover) markUnreachable(session wamp.ID, unreachable func(registration wamp.ID) bool) {
	for p, e := range f.m.ownCallees(session) {
		s := *e.Standing()
		s.Unreachable = unreachable(p.ID) && s.Service == "" // a service's instance is marked once, not for each procedure
		if s == *e.Standing() {
			continue
		}
		r := p.Record(e)
		r.Detail = s.Encode()
		f.m.updateRecord(f.m.Self, &r)
		f.m.Own.insert(r)
	}
}
