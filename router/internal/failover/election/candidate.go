package election

import (
	"slices"
	"time"

	"github.com/wamp-operator/wamp-operator/router/internal/registry"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

var noTime time.Time

type candidateKey struct {
	election Key
	session  wamp.ID
}

// candidateState is a local session's state as a candidate for active instance of one service or procedure. It is not sent to other
// routers.
type candidateState struct {
	phase      Phase
	phaseSince time.Time
	// handoverSince is when the current handover began. It is non-zero exactly in the phases Stopping and Finishing.
	handoverSince time.Time
	// wakesAt is when the candidate's earliest timer fires, and pollsAt is when it is polled next. Each is zero if there is
	// none.
	wakesAt, pollsAt time.Time
	// settings are the most recent failover settings of the WampService or WampProcedure. The active instance needs them to
	// finish its handover after that resource is deleted.
	settings *registry.Failover
	// pool is true if the service was last configured as load-balanced, with roundrobin or random. It is cleared when one of
	// the session's procedures is switched to active/standby routing.
	pool bool

	// previousTenure describes the term as active instance that the session has just ended in order to be elected again, or
	// is nil. It gives the session priority over the standbys, and is cleared when the session is next evaluated.
	previousTenure *registry.Tenure
	// wasActiveByPolicy is true if the callee was getting the calls by its invocation policy alone when another router
	// started an election for the procedure, as after failover was configured. The candidate's next evaluation clears it.
	wasActiveByPolicy bool
	// mainElection is set only while an edit merges WampServices. An instance that is handing over may then temporarily
	// become active for one more procedure, which its open calls need to call. If this candidateState is for that procedure,
	// mainElection identifies the service or procedure that the instance is handing over. See temporarytakeover.go.
	mainElection *Key
	// cause is the reason why the candidate becomes active. It is published to the other routers once the candidate has
	// enough votes.
	cause registry.Cause
	// reregistered is true if the active callee has unregistered and registered again, so that it is no longer the oldest
	// under the policy first. It is cleared when no handover is due, and when the session is no longer active.
	reregistered bool
	// ejections counts how often this instance was replaced as the active instance because its calls, its load or its job failed.
	// It is reset after the instance has been active for stableAfter.
	ejections int
	// partitionEndedAt is when this router regained contact with the other routers after a network partition.
	partitionEndedAt time.Time
	// lastLoggedUnfitStandby identifies, by the sequence number of its registration, the last standby that was logged as
	// unable to take over. It prevents repeated warnings.
	lastLoggedUnfitStandby uint64
	ineligible             ineligibility
	ejection               ejection
	switchover             *switchover
	longCallWait           electionLongCallWait
	poolJob                poolJob

	instanceInfo
	permissionState
	leaseState
	keptState
	backOff
}

// candidate is a temporary view of a local session in the election of an active instance, used while the session is
// evaluated. next starts as a copy of the state that other routers see, and collects the changes to send to them.
type candidate struct {
	*candidateState
	key       Key
	election  *election
	procedure *registry.Procedure
	list      *registry.CalleeList
	entry     *registry.Entry
	// declared holds the failover settings that are declared for the election, or is nil.
	declared *registry.Failover
	next     registry.Standing
}

// callee returns the session of c.
func (c *candidate) callee() Callee { return c.entry.Handle.(Callee) }

// find returns a local session's state in the election key, or nil if the session is not registered for that procedure or
// service.
func (m *Machine) find(key Key, session wamp.ID) *candidate {
	el := m.elections[key]
	hadState := el != nil && el.candidates[session] != nil
	c := m.lookUp(key, session)
	if c != nil && !hadState {
		// lookUp has just created a candidateState. Schedule Machine.evaluate for it, which frees the state if it is not
		// needed.
		m.wakeSession(key, session)
	}
	return c
}

// lookUp returns a local session's state in the election key, or nil if it is not registered there. Unlike find, it does not
// queue an evaluation of newly created state. The caller must evaluate the result, so that unneeded state is freed.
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
	s := el.candidates[e.Session]
	if s == nil {
		s = &candidateState{instanceInfo: m.nameOf(e.Session)}
		put(&el.candidates, e.Session, s)
		owner := m.session(e.Session)
		owner.elections[p.Key] = struct{}{}
		m.indexElection(owner, p.Key)
	}
	c := &candidate{
		candidateState: s, key: p.Key, election: el, procedure: p, list: p.Callees(), entry: e,
		declared: m.failoverOf(p.Key), next: *e.Standing(),
	}
	if c.declared != nil {
		s.settings = c.declared
		s.pool = m.isPool(p.Key)
	}
	return c
}

func (m *Machine) removeCandidateState(el *election, id wamp.ID) {
	s := el.candidates[id]
	delete(el.due, id)
	if s == nil {
		return
	}
	m.refuseRequests(s, func(Key) bool { return true })
	m.stopLongCallWait(s, el.key, id)
	m.noteHandedOver(el.key, id)
	m.keepers.markDue(id)
	delete(el.candidates, id)
	delete(el.nonStandbys, id)
	owner := m.sessions[id]
	delete(owner.elections, el.key)
	m.unindexElection(owner, el.key)
	delete(owner.finishing, el.key)
	delete(owner.acceptsCallbacksIn, el.key)
	if len(owner.elections) == 0 && (!owner.jobsMustStop || owner.closed) {
		delete(m.sessions, id)
	}
}

// InitialState returns the initial election state for the local registration e, which is about to be added, so that call routing
// never sees the registration without that state.
func (m *Machine) InitialState(p *registry.Procedure, e *registry.Entry) registry.Standing {
	if !m.declaresElection(p.Key) && !m.leaseCovers(p.Key, nil) {
		return *e.Standing()
	}
	c := m.candidate(p, e)
	if len(c.list.Entries) == 0 { // a procedure without callees has no invocation policy yet
		c.list = &registry.CalleeList{Invoke: e.Invoke}
	}
	m.attachToService(c)
	m.applyConfiguration(c)
	return c.next
}

func (m *Machine) evaluateSession(key Key, session wamp.ID) {
	c := m.lookUp(key, session)
	if c != nil {
		m.evaluate(c)
	}
}

// evaluate advances the election candidate c by one step. If the state that c publishes to other routers is outdated, it
// only updates that state. Otherwise it makes at most one phase transition, or else answers c's lease requests.
func (m *Machine) evaluate(c *candidate) {
	m.Evaluations++
	c.pollsAt = noTime
	if c.key.IsService() && !m.maintainCandidacy(c) {
		return
	}
	m.endUnneededTemporaryTakeover(c)
	m.attachToService(c)
	m.applyKeptState(c)
	m.updateFailing(c)
	m.applyConfiguration(c)
	c.next.Paused = m.isPaused(c)
	// If the published state has changed, leave any phase transition to the next evaluation, which sees the updated callee
	// list.
	if m.publishIfChanged(c) {
		if c.previousTenure != nil {
			m.scheduler.evaluateFirst = append(m.scheduler.evaluateFirst, candidateKey{c.key, c.entry.Session})
		}
		return
	}
	c.next.Obsolete = c.holdsObsoleteTerm()
	if (c.list.Held && c.next.Service == "") || c.next.Obsolete {
		m.advance(c)
	} else {
		m.resign(c)
		c.previousTenure = nil
	}
	m.revokeIfStayingStandby(c)
	if c.next.Left && c.phase == Standby && !m.awaitsReturn(c) {
		m.host.Remove(c.procedure.Record(c.entry).Key)
		return
	}
	if m.publishIfChanged(c) {
		return
	}
	m.serveLease(c)
	if m.canFreeCandidateState(c) {
		m.removeCandidateState(c.election, c.entry.Session)
	}
}

// holdsObsoleteTerm reports whether c is still the elected callee although its procedure has lost its election. New calls
// then follow the invocation policy. c stays elected until the calls delivered in its term have ended, so that the next
// election waits for them. The term stays obsolete if the election returns, since other callees may have got calls meanwhile.
func (c *candidate) holdsObsoleteTerm() bool {
	return c.phase.isElected() && c.next.Term != 0 && (c.next.Obsolete || !c.list.Held)
}

// canFreeCandidateState reports whether c's local election state can be freed: c is a standby without timers or lease requests, and
// its procedure either has no election and awaits none, or is covered by its service's election.
func (m *Machine) canFreeCandidateState(c *candidate) bool {
	needsNoOwnElection := c.next.Service != "" || (!c.next.Declared && !c.next.Deferring && !c.list.Held)
	return needsNoOwnElection && c.phase == Standby && !c.next.Left && c.wakesAt.IsZero() && c.pollsAt.IsZero() && len(c.requests) == 0
}

// publishIfChanged writes the new election state c.next to c's replicated registration if the state has changed, and reports whether it
// has.
func (m *Machine) publishIfChanged(c *candidate) bool {
	if c.next == *c.entry.Standing() {
		return false
	}
	m.publishState(c)
	return true
}

func (m *Machine) publishState(c *candidate) {
	record := c.procedure.Record(c.entry)
	record.Detail = c.next.Encode()
	m.host.Put(record, c.entry.Handle)
	c.list = c.procedure.Callees()
	c.entry = c.list.FindSession(m.self, c.entry.Session)
}

// advance makes at most one transition in c's election cycle: from standby through collecting votes to active, and through a
// handover back to standby.
func (m *Machine) advance(c *candidate) {
	holder := electedCalleeOf(c.list)
	former := c.previousTenure
	switch {
	case c.phase.isElected() && holder == c.entry:
		m.advanceActiveInstance(c)
	case c.phase == HandedOver && holder == nil:
		m.awaitSuccessor(c)
	case c.mainElection != nil && holder == nil:
		m.advanceTemporaryTakeover(c)
	case c.phase == Claiming && m.hasOutdatedScope(c) && hasPriority(c):
		m.beginReelection(c)
	case c.phase.isElected(): // two instances are active, as after a network partition, and c must yield
		m.endCallsOfLostTerm(c)
		m.restartFailbackWaitsAfterSplit(c)
		m.resign(c)
	case holder != nil, c.phase == Claiming && m.hasOutdatedScope(c), !m.mayRequestVotes(c):
		m.resign(c)
	case c.phase == Standby:
		m.beginVoting(c)
	default:
		m.countVotes(c)
	}
	// If the procedure is about to join a service, keep c.previousTenure, which gives the previously active session priority
	// in the service's election.
	if c.previousTenure == former && m.ServiceFor(c.key) == "" {
		c.previousTenure = nil
	}
}

// Withdraw marks the local callee e as having left the procedure or service p, and normally removes it from the callee list.
// An active instance stays in the list until its handover is over. away is true if the router tells the session to reconnect
// elsewhere. A named instance with failover.returnWithin then stays in the list too, and keeps its position among the
// standbys.
func (m *Machine) Withdraw(p *registry.Procedure, e *registry.Entry, away bool) {
	s := *e.Standing()
	if !s.Left && s.Rank > 0 && s.Phase.Holds() {
		s.Crashed = !away && m.hasCrashed(m.candidate(p, e))
	}
	s.Left = true
	s.Away = away && s.Returns && !s.Unreachable
	s.Broken = !away && m.proceduresByInstance[p.Key][e.Session].isRegistered()
	record := p.Record(e)
	if !s.Away && !s.Phase.Holds() && s.Phase != registry.HandedOver {
		m.host.Remove(record.Key)
		return
	}
	record.Detail = s.Encode()
	m.host.Put(record, e.Handle)
}

// hasCrashed reports whether the active instance c has disconnected in the middle of a call or of its job, or has stopped
// running the job of its pool. A missing GOODBYE alone proves no crash: Autobahn|JS and the components of Autobahn|Python send
// none at SIGTERM.
func (m *Machine) hasCrashed(c *candidate) bool {
	if !c.callee().Disconnected() {
		_, abandoned := m.session(c.entry.Session).abandonedJobs[c.key]
		return abandoned
	}
	work := m.openCallsOf(c)
	return !work.Done() || len(work.Ending) > 0 || len(work.Overlapping) > 0 || m.ownLease(c) != nil
}

// Reregister reactivates e, an ended registration that is still in the callee list, when the same session registers again.
// position is its new position in the take-over order, behind all other callees.
func (m *Machine) Reregister(p *registry.Procedure, e *registry.Entry, position uint64) {
	c := m.candidate(p, e)
	c.next.Left = false
	c.next.Away = false
	c.next.Broken = false
	c.next.Place = position
	c.reregistered = c.list.Invoke == registry.First && c.phase.isElected()
	m.publishIfChanged(c)
}

// Candidacies returns the services for which a local session takes part in the election of the active instance.
func (m *Machine) Candidacies(session wamp.ID) []Key {
	s := m.sessions[session]
	if s == nil {
		return nil
	}
	return slices.DeleteFunc(sortedKeys(s.elections), func(key Key) bool { return !key.IsService() })
}

// HasEndedRegistrations reports whether this router still replicates a registration that has ended, as it does during the callee's
// handover or reconnection.
func (m *Machine) HasEndedRegistrations() bool {
	for key, el := range m.elections {
		for session := range el.candidates {
			e := m.list(key).FindSession(m.self, session)
			if e != nil && e.Left() {
				return true
			}
		}
	}
	return false
}
