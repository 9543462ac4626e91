package election

import (
	"time"

	"github.com/wamp-operator/wamp-operator/router/cluster/internal/standing"
	"github.com/wamp-operator/wamp-operator/router/cluster/registry"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

var noTime time.Time

type seatKey struct {
	election Key
	session  wamp.ID
}

// seat is what only its own router knows about a record.
type seat struct {
	phase      Phase
	phaseSince time.Time
	// handoverSince is when a planned handover began. It is zero exactly in the phases without one.
	handoverSince time.Time
	// wakesAt is the earliest timer of the seat, and pollsAt its next poll. Each is zero if there is none.
	wakesAt, pollsAt time.Time
	// settings are the last failover that was declared. A holder needs them to finish after the declaration is gone.
	settings *registry.Failover
	// pool reports that these were the settings of a pool, and that no record has joined the candidacy since.
	pool bool

	// former is the tenure that the session has just ended in order to go on in this election, or nil. The next
	// derivation uses it up.
	former *standing.Tenure
	// wasIncumbent reports that the callee served without a tenure until a record of another router began the election. The
	// next derivation uses it up.
	wasIncumbent bool
	// standsInFor is the election whose holder has appointed this record as a stand-in, or nil. See standin.go.
	standsInFor *Key
	// cause is what the claim reports once it has won.
	cause standing.Cause
	// stepsBack reports that the holder has unregistered and registered again, which costs it the first place. It is cleared
	// when no handover is due, and when the seat no longer holds the election.
	stepsBack bool
	// ejections counts the handovers for which the seat was ejected. It is cleared by a tenure that is active for trialTime.
	ejections int
	// cutOffEnded is when the router of the holder met the others again.
	cutOffEnded time.Time
	// passedOver is the stamp of the last standby that was logged as unfit.
	passedOver uint64
	ineligible ineligibility
	ejection   ejection
	switchover *switchover
	runOut     runOutSeat
	poolJob    poolJob

	name
	permission
	leaseSeat
}

// candidate is a record of this router while it is derived. next starts as a copy of its standing.
type candidate struct {
	*seat
	key       Key
	election  *election
	procedure *registry.Procedure
	list      *registry.CalleeList
	entry     *registry.Entry
	// declared is the failover that applies to the list, or nil.
	declared *registry.Failover
	next     standing.Standing
}

// find returns the record of a session of this router in a list, or nil.
func (m *Machine) find(key Key, session wamp.ID) *candidate {
	el := m.elections[key]
	seated := el != nil && el.seats[session] != nil
	c := m.lookUp(key, session)
	if c != nil && !seated {
		m.wakeSession(key, session) // its derivation removes a seat that is not needed
	}
	return c
}

// lookUp is find for a record that is derived next.
func (m *Machine) lookUp(key Key, session wamp.ID) *candidate {
	p, ok := m.table.Find(key)
	if !ok {
		return nil
	}
	e := p.Callees().FindSession(m.self, session)
	if e == nil {
		return nil
	}
	return m.candidate(p, e)
}

func (m *Machine) candidate(p *registry.Procedure, e *registry.Entry) *candidate {
	el := m.election(p.Key)
	s := el.seats[e.Session]
	if s == nil {
		s = &seat{name: m.nameOf(e.Session)}
		if el.seats == nil {
			el.seats = map[wamp.ID]*seat{}
		}
		el.seats[e.Session] = s
		m.session(e.Session).seats[p.Key] = struct{}{}
	}
	c := &candidate{
		seat: s, key: p.Key, election: el, procedure: p, list: p.Callees(), entry: e,
		declared: m.failoverOf(p.Key), next: *e.Standing(),
	}
	if c.declared != nil {
		s.settings = c.declared
		s.pool = m.isPool(p.Key)
	}
	return c
}

func (m *Machine) removeSeat(el *election, id wamp.ID) {
	s := el.seats[id]
	delete(el.due, id)
	if s == nil {
		return
	}
	m.refuseRequests(s, func(Key) bool { return true })
	m.leaveRunOut(s, el.key, id)
	m.noteHandedOver(el.key, id)
	delete(el.seats, id)
	delete(el.tenured, id)
	owner := m.sessions[id]
	delete(owner.seats, el.key)
	delete(owner.finishing, el.key)
	delete(owner.callbacks, el.key)
	if len(owner.seats) == 0 && (!owner.retiring || owner.closed) {
		delete(m.sessions, id)
	}
}

// Describe returns the standing of a record that this router is about to add, so that calls never see it without one.
func (m *Machine) Describe(p *registry.Procedure, e *registry.Entry) standing.Standing {
	if !m.declaresElection(p.Key) && !m.leaseCovers(p.Key, nil) {
		return *e.Standing()
	}
	c := m.candidate(p, e)
	if len(c.list.Entries) == 0 { // the policy of an empty list means nothing
		c.list = &registry.CalleeList{Invoke: e.Invoke}
	}
	m.deriveGroup(c)
	m.describe(c)
	return c.next
}

func (m *Machine) deriveSession(key Key, session wamp.ID) {
	c := m.lookUp(key, session)
	if c != nil {
		m.derive(c)
	}
}

// derive brings the record of a candidate up to date, or else makes one change of its phase.
func (m *Machine) derive(c *candidate) {
	m.Derivations++
	c.pollsAt = noTime
	if c.key.IsService() && !m.maintainCandidacy(c) {
		return
	}
	m.deriveStandIn(c)
	m.deriveGroup(c)
	m.describe(c)
	c.next.Paused = m.isPaused(c)
	if m.store(c) { // the phase depends on the list with this change
		if c.former != nil {
			m.agenda.moving = append(m.agenda.moving, seatKey{c.key, c.entry.Session})
		}
		return
	}
	if (c.list.Held && c.next.Service == "") || c.outlastsElection() {
		m.advance(c)
	} else {
		m.resign(c)
		c.former = nil
	}
	m.revokeIfOutdone(c)
	if c.next.Left && c.phase == Standby && !m.awaitsReturn(c) {
		m.host.Remove(c.procedure.Record(c.entry).Key)
		return
	}
	if m.store(c) {
		return
	}
	m.serveLease(c)
	if m.needsNoSeat(c) {
		m.removeSeat(c.election, c.entry.Session)
	}
}

// outlastsElection reports whether a callee has a term in a list whose election has ended. The policy chooses the callee of new
// calls. The tenure lasts until the calls with that term have ended, so that the next election waits for them.
func (c *candidate) outlastsElection() bool {
	return c.phase.holds() && c.next.Term != 0 && !c.list.Held
}

// needsNoSeat reports whether a record is at rest: the candidacy of its service decides for it, or it has no election.
func (m *Machine) needsNoSeat(c *candidate) bool {
	rests := c.next.Service != "" || (!c.next.Declared && !c.list.Held)
	return rests && c.phase == Standby && !c.next.Left && c.wakesAt.IsZero() && c.pollsAt.IsZero() && len(c.requests) == 0
}

// store writes the derived standing into the record, and reports whether that has changed it.
func (m *Machine) store(c *candidate) bool {
	if c.next == *c.entry.Standing() {
		return false
	}
	m.put(c)
	return true
}

func (m *Machine) put(c *candidate) {
	record := c.procedure.Record(c.entry)
	record.Detail = c.next.Encode()
	m.host.Put(record, c.entry.Handle)
	c.list = c.procedure.Callees()
	c.entry = c.list.FindSession(m.self, c.entry.Session)
}

// advance makes at most one step of the cycle from Standby to HandedOver.
func (m *Machine) advance(c *candidate) {
	holder := holderOf(c.list)
	former := c.former
	switch {
	case c.phase.holds() && holder == c.entry:
		m.hold(c)
	case c.phase == HandedOver && holder == nil:
		m.awaitSuccessor(c)
	case c.standsInFor != nil && holder == nil:
		m.claimAsStandIn(c)
	case c.phase == Claiming && m.isOutdated(c) && hasTurn(c):
		m.regroup(c)
	case c.phase == Claiming && m.isOutdated(c):
		m.resign(c)
	case c.phase.holds(): // another holder stays, as after a split
		m.endCallsOfLostTerm(c)
		m.restartFailbackWait(c) // a router that has forgotten the others does not know that it was lost
		m.resign(c)
	case holder != nil, !m.mayClaim(c):
		m.resign(c)
	case c.phase == Standby:
		m.beginClaim(c)
	default:
		m.countVotes(c)
	}
	if c.former == former && m.ServiceFor(c.key) == "" { // otherwise the record has yet to bring it to the service
		c.former = nil
	}
}

// End ends a registration or candidacy of this router. The record of a holder stays until the handover is over. With
// away, the record of an instance that may return keeps its place.
func (m *Machine) End(p *registry.Procedure, e *registry.Entry, away bool) {
	s := *e.Standing()
	s.Left = true
	s.Away = away && s.Returns && !s.Unreachable
	s.Broken = !away && m.rosters[p.Key][e.Session].isRegistered()
	record := p.Record(e)
	if !s.Away && !s.Phase.Holds() && s.Phase != standing.HandedOver {
		m.host.Remove(record.Key)
		return
	}
	record.Detail = s.Encode()
	m.host.Put(record, e.Handle)
}

// Revive uses the record of a registration that has ended for a new one, which has a place behind all others.
func (m *Machine) Revive(p *registry.Procedure, e *registry.Entry, place uint64) {
	c := m.candidate(p, e)
	c.next.Left = false
	c.next.Away = false
	c.next.Broken = false
	c.next.Place = place
	c.stepsBack = c.list.Invoke == registry.First && c.phase.holds()
	m.store(c)
}

// Candidacies returns the services in whose lists a session of this router has a record.
func (m *Machine) Candidacies(session wamp.ID) (services []Key) {
	s := m.sessions[session]
	if s == nil {
		return nil
	}
	for _, key := range sortedKeys(s.seats) {
		if key.IsService() {
			services = append(services, key)
		}
	}
	return services
}

// HasLeftRecords reports whether this router lists a registration that has ended, and that other routers still need.
func (m *Machine) HasLeftRecords() bool {
	for key, el := range m.elections {
		for session := range el.seats {
			e := m.list(key).FindSession(m.self, session)
			if e != nil && e.Left() {
				return true
			}
		}
	}
	return false
}
