package election

import (
	"cmp"
	"slices"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/rules/succession"
	"github.com/wamp-operator/wamp-operator/router/internal/failover/longcalls"
	"github.com/wamp-operator/wamp-operator/router/internal/failover/tenure"
	"github.com/wamp-operator/wamp-operator/router/internal/registry"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// The holder (the active instance) is replaced by its own router, in the same steps whatever the cause:
//
//  1. Active: the successor must answer a ping, unless the holder is gone or succeeds itself. Long calls finish; see
//     longcallwait.go.
//  2. Stopping: the job is asked to stop, and has finishWithin to release the lease. Calls are still delivered.
//  3. Finishing: new calls wait until the open calls have ended. The open calls may still call their own service.
//  4. A holder with state finishes its events, and saves; see keptstate.go.
//  5. The holder names its successor, claims again itself, or becomes a standby.
//
// If the reason for the handover disappears before the save or the last step, or a call turns out to be long in phase Finishing, the
// holder becomes Active again, in the same term. At the timeout, a switchover without force fails, a failback keeps waiting,
// and any other handover proceeds. A handover continues when the ejection that caused it expires; see ejection.go.

const (
	// defaultFinishWithin is how long a handover waits for the active callee's open calls if the procedure has no failover
	// settings.
	defaultFinishWithin = 20 * time.Second
	// allowCallbacksAfter is how long a handover waits before it assumes that the active instance's open calls are blocked on a
	// call back into that instance. Most handovers have ended by then.
	allowCallbacksAfter = 250 * time.Millisecond
	// pollInterval is the interval for polling conditions that no event signals and that delay no call.
	pollInterval = 100 * time.Millisecond
)

// advanceActiveInstance ends the term of the active instance c if a majority of the routers no longer votes for it. Otherwise it
// advances a due handover by at most one phase, or returns c to phase Active if no handover may proceed.
func (m *Machine) advanceActiveInstance(c *candidate) {
	m.updateCutOffFlag(c)
	if !m.ledger.KeepsMajority(c.id()) && !c.next.Left && c.phase != Finishing {
		m.endCallsOfLostTerm(c)
		c.next.Cause = registry.Recovered
		m.beginReelection(c)
		return
	}
	m.noteEjection(c)
	next, due := m.dueHandover(c)
	if next.reason != succession.Requested {
		c.switchover = nil
	}
	m.recordHandoverDue(c, next, due)
	if next.Reelects && (c.phase != Active || c.next.RunsOut) {
		m.startTemporaryTakeovers(c)
	}
	switch {
	case c.stage >= alertingHeir:
		m.advanceSave(c, next, due)
	case !due || !m.mayProceed(c, next):
		if c.phase != Active {
			m.enter(c, Active)
		}
		m.setAcceptsCallbacks(c, m.pausedProceduresNeedCallbacks(c))
	case c.phase == Active:
		m.enter(c, Stopping)
	case c.phase == Stopping:
		m.setAcceptsCallbacks(c, m.pausedProceduresNeedCallbacks(c))
		if m.mayPauseCalls(c, next) {
			// Do not count c's open calls yet. Phase Finishing stops the delivery of new calls, but is in effect only when c
			// is next evaluated.
			m.enter(c, Finishing)
		}
	case !m.mayComplete(c, next):
		m.setAcceptsCallbacks(c, m.needsCallbacks(c) || (next.Reelects && m.mergeAwaitsCalls(c)))
		c.next.Idle = next.Reelects && (m.callsToFinish(c).Done() || m.isMergeDeadlocked(c))
		// No standby may become active beside the streams of an exclusive instance, so a hung stream of an ejected one would
		// keep all calls waiting for finishWithin. A callee that cannot be interrupted is still waited for.
		if next.cause == registry.Ejected && c.list.Exclusive {
			m.endStreams(c.callee(), m.openCallsOf(c).Streams(), ejectedReason)
		}
		m.poll(c)
	case m.needsSave(c, next):
		m.beginSave(c, next)
	default:
		m.completeHandover(c, next)
	}
}

// recordHandoverDue records whether the active instance c is to be replaced, and starts or ends the wait for its
// long-running calls accordingly. If no handover is due, it clears the remembered reasons for one, such as an ejection. A
// session that is shutting down then no longer waits for this handover.
func (m *Machine) recordHandoverDue(c *candidate, next handoverPlan, due bool) {
	if next.Waits == succession.LongCalls {
		m.startLongCallWait(c, next)
	} else {
		m.stopLongCallWait(c.candidateState, c.key, c.entry.Session)
	}
	c.handoverPending = c.stage != stateless && (c.phase != Active || (due && !next.Patient))
	c.yieldsForFailure = next.reason == succession.Failed
	c.next.Switching = c.switchover != nil
	c.next.RunsOut = next.Reelects && !m.isLongCallWaitOver(c, next)
	if !due {
		c.reregistered = false
		c.ejection = ejection{}
		m.noteHandedOver(c.key, c.entry.Session)
	}
}

// completeHandover performs the last step of a handover: the active instance c names its successor, stands for election again in a
// new term, or becomes a standby.
func (m *Machine) completeHandover(c *candidate, next handoverPlan) {
	m.endCalls(c, next)
	switch {
	case next.Reelects:
		// The other side's holder may still be active, at a router that is not linked yet. c then loses its claim to it.
		if next.reason == succession.SupersededTerm && c.next.CutOff {
			m.restartFailbackWaitsAfterSplit(c)
		}
		c.next.Cause = cmp.Or(next.cause, c.next.Cause)
		m.beginReelection(c)
	case next.to == nil:
		m.resign(c)
	default:
		c.next.Successor = next.to.Stamp
		c.next.Handover = next.cause
		if next.cause == registry.Ejected || next.reason == succession.Failed {
			c.ejections++
		}
		if next.reason == succession.Requested {
			// The flag Incomplete ignores an active instance that is less healthy than its successor.
			c.next.Forced = c.switchover.acceptsIncomplete && next.to.Standing().Incomplete || len(m.missingProcedures(c, next.to)) > 0
		}
		if c.switchover != nil {
			c.switchover.handedOver = true
		}
		m.enter(c, HandedOver)
	}
}

// mayProceed reports whether a handover from the active instance c may begin or continue, given the successor's health and
// c's long-running calls.
func (m *Machine) mayProceed(c *candidate, next handoverPlan) bool {
	switch {
	case !next.planned, c.reregistered:
	case next.reason == succession.Requested:
		return c.switchover.mayStopJobs
	case c.phase == Active && m.host.Ping(next.to, c.key) != Alive:
		return false
	}
	return m.mayStopJob(c, next)
}

// mayPauseCalls reports whether the handover from the active instance c may start holding back new calls: c's background job has
// stopped, and no long-running call has begun meanwhile.
func (m *Machine) mayPauseCalls(c *candidate, next handoverPlan) bool {
	switch {
	case m.awaitsJob(c):
		wakeOnChange(m.ownLease(c), c)
		return false
	case !m.isLongCallWaitOver(c, next):
		return false
	case next.Reelects:
		m.poll(c)
		return !m.mergeAwaitsJob(c)
	case next.planned && next.reason == succession.Requested:
		return c.switchover.mayPauseCalls
	}
	return true
}

// awaitsJob reports whether the handover must wait for the active instance c to release the lease of its background job. If
// c is unreachable or disconnected, the successor waits for the lease to expire instead.
func (m *Machine) awaitsJob(c *candidate) bool {
	return m.ownLease(c) != nil && !c.next.Unreachable && m.sessionOpen(c.entry.Session)
}

// mayComplete reports whether the active instance c, which is finishing its calls for a handover, may end its term.
func (m *Machine) mayComplete(c *candidate, next handoverPlan) bool {
	switch {
	case m.awaitsJob(c), next.reason != succession.Requested && m.awaitsReturn(c):
		return false
	case next.planned && m.host.Ping(next.to, c.key) != Alive:
		return false
	}
	return m.hasFinished(c, next) && (!next.Reelects || !m.mergeAwaitsCalls(c))
}

// hasFinished reports whether the open calls of the active instance c have ended, or the handover need no longer wait for
// them.
func (m *Machine) hasFinished(c *candidate, next handoverPlan) bool {
	if c.next.Left && !m.sessionOpen(c.entry.Session) {
		return true
	}
	own := m.callsToFinish(c)
	all := m.openCallsOfSession(c)
	switch {
	case next.Waits == succession.NoCalls, !all.delaysOthers && !all.callbacks && own.Done():
		return true
	case own.Awaited && all.Calling && m.needsSuccessor(c, next, own):
		return true
	case next.reason == succession.Requested:
		return c.switchover.force && !m.now.Before(c.switchover.deadline)
	case next.Patient, m.now.Sub(c.phaseSince) < c.finishWithin():
		return false
	}
	m.logger.Warn("the active callee has not finished its calls within failover.finishWithin",
		"procedure", c.key.URI, "realm", c.key.Realm, "session", c.entry.Session, "cause", next.cause)
	return true
}

// needsSuccessor reports whether the active instance c has called its own service and can get the answer only from its
// successor, because c has not registered that procedure.
func (m *Machine) needsSuccessor(c *candidate, next handoverPlan, work Work) bool {
	if c.next.Left {
		return !c.next.Away && slices.ContainsFunc(work.Waiting, func(uri string) bool {
			list := m.list(Key{Realm: c.key.Realm, Match: wamp.Exact, URI: uri})
			return len(list.Entries) == 0 || !list.Open() // a load-balanced (Open) procedure with callees needs no successor
		})
	}
	if next.to == nil {
		return false
	}
	own := m.proceduresByInstance[c.key][c.entry.Session]
	successor := m.proceduresByInstance[c.key][next.to.Session]
	return own != nil && successor != nil && slices.ContainsFunc(work.Waiting, func(uri string) bool {
		procedure := Key{Realm: c.key.Realm, Match: wamp.Exact, URI: uri}
		return !own.serves(procedure) && successor.serves(procedure)
	})
}

// isBlockedOnStandby reports whether a call handler of the active instance c is blocked on a call that only its successor standby can
// answer. standby may be nil.
func (m *Machine) isBlockedOnStandby(c *candidate, standby *registry.Entry) bool {
	own := m.callsToFinish(c)
	return own.Awaited && own.Calling && m.needsSuccessor(c, handoverPlan{to: standby}, own)
}

func (s *candidateState) finishWithin() time.Duration {
	if s.settings == nil {
		return defaultFinishWithin
	}
	return s.settings.FinishWithin
}

// callsToFinish returns the open calls that the active instance c must finish before it is replaced. The result is empty if
// the handover has given up waiting for all of them.
func (m *Machine) callsToFinish(c *candidate) Work {
	work := m.openCallsOf(c)
	if len(work.Long) > 0 && !work.HasShort && len(c.awaitedLongCalls(m.now, work.Long)) == 0 {
		return Work{}
	}
	return work
}

// openCallsOf returns the open calls of the callee c that a handover has to consider. A call that has ended for its caller,
// as by a timeout, may still be running, so it is included for another failover.finishWithin. If the invocation policy
// chooses the callee, as with load balancing, the result is empty unless a call that c received as the elected callee is
// still open.
func (m *Machine) openCallsOf(c *candidate) Work {
	ended := m.now.Add(-c.finishWithin())
	scope := tenure.ScopeOf(c.key)
	t := m.scopeStateOf(c.key, c.entry)
	switch {
	case t != nil:
		scope = t.Scope()
	case m.declared[c.key] != nil:
		scope = m.declared[c.key].scope
	}
	work := c.callee().UnfinishedOf(func(match wamp.Match, uri string) bool {
		return scope.Contains(Key{Realm: c.key.Realm, Match: match, URI: uri})
	}, ended)
	switch {
	case work.Done(), !c.pool && !c.holdsObsoleteTerm() && !m.hasLoadBalancedProcedure(c, scope):
		return work
	case work.HasTerm:
		// The calls that this session has made can be answered without a successor, so they are no reason to cut the
		// handover short.
		work.Awaited = false
		return work
	}
	return Work{}
}

// sessionOpenCalls sums up a session's open calls over all services and procedures whose handover is waiting for these calls to
// finish. They are handed over together, since their calls may depend on each other.
type sessionOpenCalls struct {
	Work
	// callbacks is true if the session still accepts calls from other services during the handover, since its open calls may
	// depend on them.
	callbacks bool
	// delaysOthers is true if the session's other handovers must wait for some of these calls. They do not wait where the
	// session is barred or its term is obsolete, since a long call there would pause a healthy service.
	delaysOthers bool
}

// openCallsOfSession returns the open calls of c's session in all services and procedures whose handover is waiting for calls to
// finish. The result is cached until Run returns.
func (m *Machine) openCallsOfSession(c *candidate) sessionOpenCalls {
	session := c.entry.Session
	all, known := m.cache.openCalls[session]
	if known {
		return all
	}
	all.callbacks = len(m.sessions[session].acceptsCallbacksIn) > 0
	if allOpenCallsOf(c.callee(), noTime).Done() {
		return all
	}
	for key := range m.sessions[session].finishing {
		other := m.find(key, session)
		work := m.callsToFinish(other)
		all.Add(work)
		all.delaysOthers = all.delaysOthers || (!work.Done() && !other.next.Barred && !other.holdsObsoleteTerm())
	}
	put(&m.cache.openCalls, session, all)
	return all
}

// setAcceptsCallbacks sets whether c still gets calls from other services while a handover holds back its other calls.
func (m *Machine) setAcceptsCallbacks(c *candidate, gets bool) {
	c.next.Callbacks = gets
	s := m.session(c.entry.Session)
	if gets {
		add(&s.acceptsCallbacksIn, c.key)
	} else {
		delete(s.acceptsCallbacksIn, c.key)
	}
}

// needsCallbacks reports whether the active instance c, while it finishes its calls for a handover, should accept calls from
// other services, because its open calls may be waiting for them. WAMP does not say which call caused another, so unrelated
// calls get through as well. To limit them, none are accepted in the second half of the timeout, and a service whose own
// handlers are blocked accepts them later than the session's other services.
func (m *Machine) needsCallbacks(c *candidate) bool {
	waited := m.now.Sub(c.phaseSince)
	limit := c.finishWithin()
	if c.switchover != nil {
		limit = c.switchover.limit
	}
	opensAt := limit / 8
	closesAt := limit / 2
	r := m.longCallWaitOf(c)
	if r != nil {
		opensAt = min(limit, longcalls.MaxFullPause) / 8
	}
	// Stop accepting callbacks after longcalls.MaxFullPause at the latest, when the handover lets calls through to c again
	// anyway.
	if r != nil {
		closesAt = min(closesAt, longcalls.MaxFullPause)
	}
	if c.next.Left || waited < allowCallbacksAfter || waited >= closesAt {
		return false
	}
	return m.openCallsOfSession(c).Calling && (waited >= opensAt || !m.callsToFinish(c).Calling)
}

// pausedProceduresNeedCallbacks applies while a handover holds back new calls of some procedures, so that the long-running
// calls of the active instance c can finish. It reports whether calls from other services should still get through, because
// the open calls may be waiting for them. See needsCallbacks.
func (m *Machine) pausedProceduresNeedCallbacks(c *candidate) bool {
	r := m.longCallWaitOf(c)
	if r == nil || len(r.paused) == 0 {
		return false
	}
	waited := m.now.Sub(r.pausedSince)
	return waited >= c.longCallWait.limit/8 && waited < c.longCallWait.limit/2 && m.callsToFinish(c).Calling
}
