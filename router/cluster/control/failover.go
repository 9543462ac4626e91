package control

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/wamp-operator/wamp-operator/router/cluster/internal/standing"
	"github.com/wamp-operator/wamp-operator/router/cluster/registry"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// Failover is level-triggered. When a callee list, the members or the time have changed, a replica derives the
// standing of each of its own callees from the list, and writes it into the callee's record. See places.go for
// names and returns, tenure.go for who is active, and votes.go for how that is confirmed. services.go
// lets the procedures of a service share one election, planned.go has the conditions of a planned change, and
// leases.go the lease of the active callee.

// protocolServices is the first version with services, leases, probes of callees and drained instances.
const protocolServices = 6

func (p *Peer) supportsServices() bool { return p.Protocol.Load() >= protocolServices }

// failoverState is the state of a machine for all procedures with failover or an active callee.
type failoverState struct {
	watches map[wamp.ID]*watch
	// dirty are reconciled at the end of the step, timed at the next tick.
	dirty, timed map[wamp.ID]struct{}
	members      memberSummary
	resumedAt    time.Time // the end of the last pause of the process
	// maxTerm is the largest term seen so far, endedTerm the largest one that has ended.
	maxTerm, endedTerm uint64
	switchovers        []*switchover         // of callees here
	requests           []*switchoverRequest  // made here
	failbacks          map[wamp.ID]*failback // by session
	// finishing has the procedures of each session here whose records are in phase Finishing.
	finishing map[wamp.ID]map[wamp.ID]struct{}
	// candidacies has the services in whose lists a session here has a record.
	candidacies map[wamp.ID][]registry.ProcedureKey
	// joinedTerms has, by service, the largest term that one of its procedures had before it joined. The holder of the
	// service needs a term that is at least as large.
	joinedTerms map[registry.ProcedureKey]uint64
	// moving has the procedures whose records disagree about their service, and those of a service with a tenure of their own.
	moving map[*registry.Procedure]struct{}
	// dissolved has the lists of the services that have candidates and are not declared here.
	dissolved map[*registry.Procedure]struct{}
	// endings has the sessions here that are about to end.
	endings map[wamp.ID]ending
	// closing has the sessions here that have closed, and whose records are still being removed.
	closing map[wamp.ID]struct{}
	leases  leaseTable
	probes  probeState
	// derivations counts the calls of reconcileCallee.
	derivations int
}

func newFailoverState() failoverState {
	return failoverState{
		failbacks: map[wamp.ID]*failback{},
		watches:   map[wamp.ID]*watch{}, dirty: map[wamp.ID]struct{}{}, timed: map[wamp.ID]struct{}{},

		finishing:   map[wamp.ID]map[wamp.ID]struct{}{},
		candidacies: map[wamp.ID][]registry.ProcedureKey{},
		endings:     map[wamp.ID]ending{},
		closing:     map[wamp.ID]struct{}{},
		leases:      leaseTable{byElection: map[registry.ProcedureKey]*lease{}, displaced: map[registry.ProcedureKey]*lease{}},
		joinedTerms: map[registry.ProcedureKey]uint64{},
		moving:      map[*registry.Procedure]struct{}{},
		dissolved:   map[*registry.Procedure]struct{}{},
		probes:      newProbeState(),
	}
}

// memberSummary changes whenever something about the members does that standings depend on.
type memberSummary struct {
	hash uint64
	// older reports that the release of a member has no services and leases.
	older  bool
	cutOff bool // this replica is alone or without a majority
}

// watch is the state of one procedure.
type watch struct {
	id       wamp.ID // held while the watch exists
	publicID wamp.ID // the last one that the procedure had
	key      registry.ProcedureKey
	seats    map[uint64]*seat // by stamp
	dueState
	// largestTerm is the largest term in which a callee is known to have been active.
	largestTerm uint64
	// compareAt is when the standbys of a service are next compared with its holder, or zero; see incomplete.go.
	compareAt time.Time
	observed
}

// seat is what only its own replica knows about a callee.
type seat struct {
	instance, authID string
	identity         uint64
	principal        string
	nameTaken        bool // another principal had the preferred name first; it stays set when that one fails
	healthySince     time.Time
	closedAt         time.Time // when the session of a callee that is away ended
	returnVersion    uint64    // the version of the own list that has the place of a callee that returned
	phaseSince       time.Time
	cutOffAt         time.Time // when the replica was last cut off
	stepsBack        bool      // it has unregistered and registered again while it was the holder
	switchover       *switchover
	// due reports that the standing must be derived at the next reconciliation. wakeAt is when it must be at the
	// latest, or zero. Other standbys are skipped, so that a change costs the same however many there are.
	// Whoever sets one of the two also calls watch.addPending.
	due    bool
	wakeAt time.Time
	// predates reports that the callee registered before the procedure had failover, and that no holder has been
	// elected since. It has no rank meanwhile, so that the callee that was active stays active.
	predates bool
	// announced is the last term whose event was published to the sessions here.
	announced uint64
	move
	readiness
	leaseSeat
	ballot
}

// callee is a callee here while its standing is derived. next starts as a copy of the current standing.
type callee struct {
	*seat
	watch    *watch
	p        *registry.Procedure
	list     *registry.CalleeList
	entry    *registry.Entry
	declared *registry.Failover // nil if there is none
	next     standing.Standing
}

// touch marks a procedure for reconciliation. It must be called before the list changes. It returns nil for
// procedures that need none.
func (m *Machine) touch(p *registry.Procedure, e *registry.Record) *watch {
	w := m.failover.watches[p.ID]
	if w == nil {
		if e.Invoke != registry.First && e.Invoke != registry.Last && e.Detail == "" && !m.declaresActive(p.Key) && m.exclusiveLease(p.Key) == nil {
			return nil
		}
		w = &watch{id: m.Table.Hold(p.Key), key: p.Key, publicID: p.PublicID()}
		w.start(m.Table, p.Callees())
		w.seated = len(p.Callees().Entries) > 0 && m.restsInService(p.Key, p.Callees())
		m.failover.watches[p.ID] = w
	}
	m.failover.dirty[p.ID] = struct{}{}
	return w
}

// declaresActive reports whether a procedure is declared with failover or with one active callee.
func (m *Machine) declaresActive(key registry.ProcedureKey) bool {
	d := m.Table.Declaration(key)
	return d != nil && (d.Failover != nil || d.Invoke != registry.RoundRobin && d.Invoke != registry.Random)
}

func (m *Machine) touchAll() {
	for id, w := range m.failover.watches {
		w.allDue = true
		m.failover.dirty[id] = struct{}{}
	}
}

// again derives the standing of a callee again, at the next tick at the latest.
func (m *Machine) again(c *callee) {
	c.markDue()
	m.failover.timed[c.p.ID] = struct{}{}
}

// againAt derives the standing of a callee again at a time.
func (m *Machine) againAt(c *callee, at time.Time) {
	if c.wakeAt.IsZero() || at.Before(c.wakeAt) {
		c.wakeAt = at
	}
	c.watch.addPending(c.entry.Stamp)
	m.failover.timed[c.p.ID] = struct{}{}
}

// wake returns a callee here, and derives its standing in this step.
func (m *Machine) wake(p *registry.Procedure, e *registry.Entry) *callee {
	c := m.callee(m.touch(p, &registry.Record{Invoke: registry.First}), p, e)
	c.markDue()
	return c
}

// noteChange notes that the record of a callee is added, changed or removed. w may be nil.
func (w *watch) noteChange(e *registry.Entry) {
	if w == nil {
		return
	}
	s := e.Standing()
	if e.Handle != nil {
		w.addPending(e.Stamp)
	}
	if own := w.seats[e.Stamp]; own != nil && e.Handle != nil {
		own.due = true
	}
	if s.Phase.Holds() || s.Phase == standing.Released {
		w.largestTerm = max(w.largestTerm, s.Term)
	}
	if s.Instance != "" {
		w.noteRenamed(s.Instance)
	}
}

func (m *Machine) tickFailover() {
	m.tickFailbacks()
	m.expireLeases()
	m.expireProofs()
	maps.Copy(m.failover.dirty, m.failover.timed)
	clear(m.failover.timed)
}

func (m *Machine) summarizeMembers() memberSummary {
	quorum := m.Table.Quorum.Load()
	s := memberSummary{hash: uint64(quorum)<<8 | uint64(m.State), cutOff: true}
	leased := registry.MonotonicNanos(m.Now.Add(-registry.LeaseDuration))
	for _, p := range m.Peers {
		state := p.linkCount
		for _, bit := range [...]bool{p.Up.Load(), p.Draining.Load(), quorum != 0 && p.LastConfirmed.Load() > leased} {
			if state <<= 1; bit {
				state++
			}
		}
		s.hash += registry.Score(p.Hash+state, 0)
		s.older = s.older || p.Live() && !p.supportsServices()
		s.cutOff = s.cutOff && !p.Up.Load()
	}
	s.cutOff = s.cutOff || !m.Table.HasLease(m.Now)
	return s
}

// maxRounds bounds the transitions of a callee in one step. The next step continues.
const maxRounds = 8

// reconcileFailover derives the standings of the callees here, and reports changes of active callees.
func (m *Machine) reconcileFailover() {
	f := &m.failover
	if members := m.summarizeMembers(); members != f.members {
		before := f.members
		f.members = members
		m.touchAll()
		if before.older != members.older {
			m.touchServices()
			m.reportServices()
		}
	}
	m.advanceSwitchovers()
	for round := 0; len(f.dirty) > 0 && round < maxRounds; round++ {
		ids := slices.Sorted(maps.Keys(f.dirty))
		f.dirty = map[wamp.ID]struct{}{} // clearing takes as long as the map was ever large
		working := workCache{}
		for _, id := range ids {
			if w := f.watches[id]; w != nil {
				m.reconcile(w, working)
			}
		}
	}
	m.answerSwitchovers()
}

// reconcile makes one transition of each callee here.
func (m *Machine) reconcile(w *watch, working workCache) {
	v := registry.NoCallees
	if p, ok := m.Table.Procedures.Get(w.id); ok {
		m.compareStandbys(w, p)
		v = p.Callees()
		w.publicID = p.PublicID()
		m.reconcileDue(w, p, working)
	}
	if _, changed := m.failover.dirty[w.id]; changed {
		return
	}
	if !m.observe(w, v) {
		m.failover.timed[w.id] = struct{}{}
		return
	}
	// Most procedures have only ever had one callee. Their state follows from the list.
	plain := len(v.Entries) == 0 || v.Open() || len(v.Entries) == 1 && w.current.Cause == string(standing.Registered)
	_, waits := m.failover.timed[w.id]
	if plain && !v.Guarded && !m.declaresActive(w.key) || !waits && m.restsInService(w.key, v) {
		delete(m.failover.watches, w.id)
		m.Table.Release(w.id)
	}
}

// declaredFailover returns the failover that applies to a procedure, or nil.
func (m *Machine) declaredFailover(key registry.ProcedureKey) *registry.Failover {
	if d := m.Table.Declaration(key); d != nil {
		return d.Failover
	}
	return nil
}

func (m *Machine) callee(w *watch, p *registry.Procedure, e *registry.Entry) *callee {
	s := w.seats[e.Stamp]
	if s == nil {
		s = &seat{predates: !e.Standing().Declared}
		s.unelected = s.predates
		s.instance, s.authID, s.identity = m.Table.InstanceOf(e.Session)
		s.principal = m.Table.PrincipalOf(e.Session)
		w.addSeat(e.Stamp, s)
	}
	return &callee{seat: s, watch: w, p: p, list: p.Callees(), entry: e, declared: m.declaredFailover(p.Key), next: *e.Standing()}
}

func (m *Machine) reconcileCallee(c *callee, working workCache) {
	m.failover.derivations++
	c.due = false
	c.wakeAt = time.Time{}
	if c.p.Key.IsService() && !m.maintainCandidacy(c) {
		return
	}
	m.deriveService(c)
	m.derivePlace(c)
	_, follows := c.list.Follows()
	switch {
	case c.next != *c.entry.Standing(): // the tenure depends on the list with this change
	case follows, m.yieldToService(c, working):
	case c.list.Held && !m.awaitsService(c):
		m.deriveTenure(c, working)
	default:
		c.next.Tenure = standing.Tenure{}
	}
	if c.next.Left && c.next.Phase == standing.Standby && !m.keepsPlace(c) {
		m.RemoveOwn(c.p.Record(c.entry).Key)
		return
	}
	if c.next.Left && c.next.Phase != standing.Standby {
		m.again(c)
	}
	c.stepsBack = c.stepsBack && c.next.Phase.Holds()
	m.store(c)
	m.serveLease(c)
}

// store writes the derived standing into the callee's record.
func (m *Machine) store(c *callee) {
	before := c.entry.Standing()
	if c.next.Phase != before.Phase {
		c.phaseSince = m.Now
	}
	if c.next.Phase.Holds() && (!before.Phase.Holds() || before.Term != c.next.Term) {
		m.wakeJoining(c)
	}
	m.setStanding(c.p, c.entry, c.next)
}

func (m *Machine) setStanding(p *registry.Procedure, e *registry.Entry, s standing.Standing) {
	if s != *e.Standing() {
		r := p.Record(e)
		r.Detail = s.Encode()
		m.updateRecord(m.Self, &r)
		m.Own.insert(r)
	}
}

// noteOwnChange keeps the state that depends on the records here up to date. old is nil for a new record, and next
// for one that is removed. It is called before the list changes.
func (m *Machine) noteOwnChange(p *registry.Procedure, old, next *registry.Entry) {
	f := &m.failover
	session := cmp.Or(next, old).Session
	if next != nil && next.Standing().Phase == standing.Finishing {
		if f.finishing[session] == nil {
			f.finishing[session] = map[wamp.ID]struct{}{}
		}
		f.finishing[session][p.ID] = struct{}{}
	} else if of := f.finishing[session]; of != nil {
		delete(of, p.ID)
		if len(of) == 0 {
			delete(f.finishing, session)
		}
	}
	m.noteServiceChange(p, old, next)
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

func (m *Machine) setUnreachable(session wamp.ID, unreachable bool) {
	for p, e := range m.ownCallees(session) {
		s := *e.Standing()
		s.Unreachable = unreachable && s.Service == "" // in a service, the candidacy has the mark
		m.setStanding(p, e, s)
	}
}
