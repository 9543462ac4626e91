package control

import (
	"maps"
	"slices"
	"time"

	"github.com/wamp-operator/wamp-operator/router/cluster/internal/standing"
	"github.com/wamp-operator/wamp-operator/router/cluster/registry"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// Failover is level-triggered. When a callee list, the members or the time have changed, a replica derives the
// standing of each of its own callees from the list, and writes it into the callee's record. See places.go for
// names and returns, tenure.go for who is active, and votes.go for how that is confirmed.

// protocolFailover is the first version of the link protocol with standings, votes and switchovers.
const protocolFailover = 5

func (p *Peer) supportsFailover() bool { return p.Protocol.Load() >= protocolFailover }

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
}

func newFailoverState() failoverState {
	return failoverState{
		failbacks: map[wamp.ID]*failback{},
		watches:   map[wamp.ID]*watch{}, dirty: map[wamp.ID]struct{}{}, timed: map[wamp.ID]struct{}{},
	}
}

// memberSummary changes whenever something about the members does that standings depend on.
type memberSummary struct {
	hash   uint64
	mixed  bool // the release of a member has no failover
	cutOff bool // this replica is alone or without a majority
}

// watch is the state of one procedure.
type watch struct {
	id       wamp.ID // held while the watch exists
	publicID wamp.ID // the last one that the procedure had
	key      registry.ProcedureKey
	seats    map[uint64]*seat // by stamp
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
		if e.Invoke != registry.First && e.Invoke != registry.Last && e.Detail == "" && !m.declaresActive(p.Key) {
			return nil
		}
		w = &watch{id: m.Table.Hold(p.Key), key: p.Key, publicID: p.PublicID()}
		w.start(m.Table, p.Callees())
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
	for id := range m.failover.watches {
		m.failover.dirty[id] = struct{}{}
	}
}

// again reconciles a callee's procedure at the next tick.
func (m *Machine) again(c *callee) { m.failover.timed[c.p.ID] = struct{}{} }

func (m *Machine) tickFailover() {
	m.tickFailbacks()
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
		s.mixed = s.mixed || p.Live() && !p.supportsFailover()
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
		f.members = members
		m.touchAll()
	}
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
		v = p.Callees()
		w.publicID = p.PublicID()
		declared := m.declaredFailover(p.Key) != nil
		for i := range v.Entries {
			if e := &v.Entries[i]; e.Handle != nil && (declared || v.Held || w.seats[e.Stamp] != nil) {
				m.reconcileCallee(m.callee(w, p, p.Callees().FindLocal(e.Stamp)), working)
			}
		}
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
	if plain && !v.Guarded && !m.declaresActive(w.key) {
		delete(m.failover.watches, w.id)
		m.Table.Release(w.id)
	}
}

// declaredFailover returns the failover that applies to a procedure, or nil.
func (m *Machine) declaredFailover(key registry.ProcedureKey) *registry.Failover {
	if d := m.Table.Declaration(key); d != nil && !m.failover.members.mixed {
		return d.Failover
	}
	return nil
}

func (m *Machine) callee(w *watch, p *registry.Procedure, e *registry.Entry) *callee {
	s := w.seats[e.Stamp]
	if s == nil {
		s = &seat{}
		s.instance, s.authID, s.identity = m.Table.InstanceOf(e.Session)
		s.principal = m.Table.PrincipalOf(e.Session)
		if w.seats == nil {
			w.seats = map[uint64]*seat{}
		}
		w.seats[e.Stamp] = s
	}
	return &callee{seat: s, watch: w, p: p, list: p.Callees(), entry: e, declared: m.declaredFailover(p.Key), next: *e.Standing()}
}

func (m *Machine) reconcileCallee(c *callee, working workCache) {
	m.derivePlace(c)
	switch {
	case c.next != *c.entry.Standing(): // the tenure depends on the list with this change
	case c.list.Held && !m.failover.members.mixed:
		m.deriveTenure(c, working)
	default:
		c.next.Tenure = standing.Tenure{}
	}
	if c.next.Left {
		if c.next.Phase == standing.Standby && !m.keepsPlace(c) {
			m.RemoveOwn(c.p.Record(c.entry).Key)
			return
		}
		m.again(c)
	}
	c.stepsBack = c.stepsBack && c.next.Phase == standing.Finishing
	m.store(c)
}

// store writes the derived standing into the callee's record.
func (m *Machine) store(c *callee) {
	if c.next.Phase != c.entry.Standing().Phase {
		c.phaseSince = m.Now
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
	return p.Callees().Find(func(e *registry.Entry) bool { return e.Member == who && e.Session == session })
}

// SetUnreachable marks all registrations of a session here as unreachable, or removes the mark.
func (m *Machine) SetUnreachable(session wamp.ID, unreachable bool) {
	for p, e := range m.ownCallees(session) {
		s := *e.Standing()
		s.Unreachable = unreachable
		m.setStanding(p, e, s)
	}
	m.EndStep()
}
