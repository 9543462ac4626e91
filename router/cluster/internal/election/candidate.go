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

// seat is the state of a local candidate in one election that is not published to other routers.
type seat struct {
	phase      Phase
	phaseSince time.Time
	// handoverSince is when the current handover began. It is non-zero exactly in the phases Stopping and Finishing.
	handoverSince time.Time
	// wakesAt is when the candidate's earliest timer fires, and pollsAt is when it is polled next. Each is zero if there is
	// none.
	wakesAt, pollsAt time.Time
	// settings are the most recently declared failover settings. The active instance needs them to finish its handover after
	// the declaration is deleted.
	settings *registry.Failover
	// pool is true if the service was last declared with roundrobin or random. It is cleared when one of the session's
	// registrations begins to follow the service's election.
	pool bool

	// former describes the term that the session has just ended in order to claim this election ahead of the standbys, or is
	// nil. The candidate's next evaluation consumes it.
	former *standing.Tenure
	// wasIncumbent is true if the callee was active by its invocation policy alone when another router began the election.
	// The candidate's next evaluation clears it.
	wasIncumbent bool
	// mainElection is the election in which the session is already active, while the session temporarily claims this single
	// procedure as well during a merge of services. Otherwise it is nil. See standin.go.
	mainElection *Key
	// cause is the reason why the candidate becomes active. It is published to the other routers once the candidate has
	// enough votes.
	cause standing.Cause
	// reregistered is true if the active callee has unregistered and registered again, so that it is no longer the oldest
	// under the policy first. It is cleared when no handover is due, and when the session is no longer active.
	reregistered bool
	// ejections counts how often the candidate has handed over because it was ejected. It is reset after the candidate has
	// been active for trialTime.
	ejections int
	// cutOffEnded is when this router regained contact with the other routers after a network partition.
	cutOffEnded time.Time
	// passedOver identifies, by its registration's stamp, the last standby that was logged as unable to take over. It
	// prevents repeated warnings.
	passedOver uint64
	ineligible ineligibility
	ejection   ejection
	switchover *switchover
	runOut     electionRunOut
	poolJob    poolJob

	instanceInfo
	permission
	leaseState
}

// candidate bundles a local session's record and election state while they are evaluated. next starts as a copy of the
// published state, and collects the changes to publish.
type candidate struct {
	*seat
	key       Key
	election  *election
	procedure *registry.Procedure
	list      *registry.CalleeList
	entry     *registry.Entry
	// declared holds the failover settings that are declared for the election, or is nil.
	declared *registry.Failover
	next     standing.Standing
}

// find returns the candidate of a local session in the election key, or nil if the session has no record there.
func (m *Machine) find(key Key, session wamp.ID) *candidate {
	el := m.elections[key]
	seated := el != nil && el.seats[session] != nil
	c := m.lookUp(key, session)
	if c != nil && !seated {
		// lookUp has created local state for the candidate. The evaluation frees that state if it is not needed.
		m.wakeSession(key, session)
	}
	return c
}

// lookUp is like find, but does not queue the candidate. The caller must evaluate it, so that unneeded state is freed.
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
		s = &seat{instanceInfo: m.nameOf(e.Session)}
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
	delete(el.nonStandbys, id)
	owner := m.sessions[id]
	delete(owner.seats, el.key)
	delete(owner.finishing, el.key)
	delete(owner.callbacks, el.key)
	if len(owner.seats) == 0 && (!owner.retiring || owner.closed) {
		delete(m.sessions, id)
	}
}

// Describe returns the initial election state for a local record that is about to be added, so that call routing never sees
// the record without that state.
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

// derive evaluates the candidate c. If the state that c publishes to other routers is outdated, derive only updates it.
// Otherwise it makes at most one phase transition, or else answers c's lease requests.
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
	// Leave the phase to the next evaluation, which sees the updated list.
	if m.store(c) {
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

// outlastsElection reports whether c still holds a term although its procedure no longer has an election. New calls then
// follow the invocation policy. c keeps the term until the calls delivered in it have ended, so that the next election waits
// for them.
func (c *candidate) outlastsElection() bool {
	return c.phase.holds() && c.next.Term != 0 && !c.list.Held
}

// needsNoSeat reports whether c's local state can be freed: c is a standby without timers or requests, and its procedure
// either follows the election of a service or has no election.
func (m *Machine) needsNoSeat(c *candidate) bool {
	rests := c.next.Service != "" || (!c.next.Declared && !c.list.Held)
	return rests && c.phase == Standby && !c.next.Left && c.wakesAt.IsZero() && c.pollsAt.IsZero() && len(c.requests) == 0
}

// store publishes c.next in c's record if the two differ, and reports whether they did.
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

// advance makes at most one phase transition for c, in the cycle from Standby to HandedOver.
func (m *Machine) advance(c *candidate) {
	holder := holderOf(c.list)
	former := c.former
	switch {
	case c.phase.holds() && holder == c.entry:
		m.advanceHolder(c)
	case c.phase == HandedOver && holder == nil:
		m.awaitSuccessor(c)
	case c.mainElection != nil && holder == nil:
		m.claimAsStandIn(c)
	case c.phase == Claiming && m.isOutdated(c) && hasPriority(c):
		m.regroup(c)
	case c.phase == Claiming && m.isOutdated(c):
		m.resign(c)
	case c.phase.holds(): // two are active, as after a partition, and c must yield
		m.endCallsOfLostTerm(c)
		// A router that has forgotten its peers does not notice that it was cut off, so restart failbackAfter here.
		m.restartFailbackWait(c)
		m.resign(c)
	case holder != nil, !m.mayClaim(c):
		m.resign(c)
	case c.phase == Standby:
		m.beginClaim(c)
	default:
		m.countVotes(c)
	}
	// A registration that has yet to join its service's election keeps c.former, so that it has priority there.
	if c.former == former && m.ServiceFor(c.key) == "" {
		c.former = nil
	}
}

// End ends the local registration or candidacy e of the procedure or service p. An active instance stays listed until its
// handover is over. away is true if the router tells the session to reconnect elsewhere; an instance that may return then
// stays listed, and keeps its position in the order of succession.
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

// Revive reuses the record of an ended registration for a new registration of the same session. position is its new position
// in the order of succession, behind all other candidates.
func (m *Machine) Revive(p *registry.Procedure, e *registry.Entry, position uint64) {
	c := m.candidate(p, e)
	c.next.Left = false
	c.next.Away = false
	c.next.Broken = false
	c.next.Place = position
	c.reregistered = c.list.Invoke == registry.First && c.phase.holds()
	m.store(c)
}

// Candidacies returns the services in whose elections a local session is a candidate.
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

// HasLeftRecords reports whether this router still publishes an ended registration, because other routers need its record.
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
