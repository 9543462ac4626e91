package election

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/succession"
	"github.com/wamp-operator/wamp-operator/router/cluster/internal/election/tenure"
	"github.com/wamp-operator/wamp-operator/router/cluster/internal/standing"
	"github.com/wamp-operator/wamp-operator/router/cluster/registry"
	"github.com/wamp-operator/wamp-operator/router/internal/base/contract"
	"github.com/wamp-operator/wamp-operator/router/internal/base/flaw"
	"github.com/wamp-operator/wamp-operator/router/internal/base/longcalls"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// The holder (the active instance) is replaced by its own router, in the same steps whatever the cause:
//
//  1. Active: the successor must answer a ping, unless the holder is gone or succeeds itself. Long calls finish; see
//     longcallwait.go.
//  2. Stopping: the job is asked to stop, and has finishWithin to release the lease. Calls are still delivered.
//  3. Finishing: new calls wait until the open calls have ended. The open calls may still call their own service.
//  4. The holder names its successor, claims again itself, or becomes a standby.
//
// If the reason for the handover disappears before the last step, or a call turns out to be long in phase Finishing, the
// holder becomes Active again, in the same term. At the timeout, a switchover without force fails, a failback keeps waiting,
// and any other handover proceeds. A handover continues when the ejection that caused it expires; see ejection.go.

const (
	// defaultFinishWithin is how long a handover waits for the active callee's open calls if the procedure has no failover
	// settings.
	defaultFinishWithin = 20 * time.Second
	// allowCallbacksAfter is how long a handover waits before it assumes that the active instance's open calls are blocked on a
	// call back into that instance. Most handovers have ended by then.
	allowCallbacksAfter = 250 * time.Millisecond
	// maxSuccessors is how many standbys a handover tries at a time.
	maxSuccessors = 8
	// pollInterval is the interval for polling conditions that no event signals and that delay no call.
	pollInterval = 100 * time.Millisecond
)

// handoverPlan describes a handover that is due: its successor and its cause.
type handoverPlan struct {
	// to is the successor, or nil. reelects is true if the active instance is not replaced, but ends its term to be elected
	// again.
	to       *registry.Entry
	reelects bool
	cause    standing.Cause
	// planned is true if the active instance could go on serving. The successor must then answer a ping first.
	planned bool
}

// advanceActiveInstance ends the term of the active instance c if a majority of the routers no longer votes for it. Otherwise it
// advances a due handover by at most one phase, or returns c to phase Active if no handover may proceed.
func (m *Machine) advanceActiveInstance(c *candidate) {
	m.updateCutOffFlag(c)
	if !m.ledger.KeepsMajority(c.id()) && !c.next.Left && c.phase != Finishing {
		m.endCallsOfLostTerm(c)
		c.next.Cause = standing.Recovered
		m.beginReelection(c)
		return
	}
	m.noteEjection(c)
	next, due := m.dueHandover(c)
	m.recordHandoverDue(c, next, due)
	if next.reelects && (c.phase != Active || c.next.RunsOut) {
		m.startTemporaryTakeovers(c)
	}
	switch {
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
		m.setAcceptsCallbacks(c, m.needsCallbacks(c) || (next.reelects && m.mergeAwaitsCalls(c)))
		c.next.Idle = next.reelects && (m.callsToFinish(c).Done() || m.isMergeDeadlocked(c))
		if next.cause == standing.Ejected {
			m.endStreamsOfEjected(c)
		}
		m.poll(c)
	default:
		m.completeHandover(c, next)
	}
}

// recordHandoverDue records whether the active instance c is to be replaced, and starts or ends the wait for its
// long-running calls accordingly. If no handover is due, it clears the remembered reasons for one, such as an ejection. A
// session that is shutting down then no longer waits for this handover.
func (m *Machine) recordHandoverDue(c *candidate, next handoverPlan, due bool) {
	if due && canWaitForLongCalls(c, next) {
		m.startLongCallWait(c, next)
	} else if c.switchover == nil || due {
		m.stopLongCallWait(c.candidateState, c.key, c.entry.Session)
	}
	c.next.Switching = c.switchover != nil
	c.next.RunsOut = next.reelects && !m.isLongCallWaitOver(c, next)
	if !due {
		c.reregistered = false
		c.ejection = ejection{}
		m.noteHandedOver(c.key, c.entry.Session)
	}
}

// completeHandover performs the last step of a handover: the active instance c names its successor, stands for election again in a
// new term, or becomes a standby.
func (m *Machine) completeHandover(c *candidate, next handoverPlan) {
	m.endCalls(c)
	switch {
	case next.reelects:
		// The other side's holder may still be active, at a router that is not linked yet. c then loses its claim to it.
		if next.cause == standing.Recovered && c.next.CutOff {
			m.restartFailbackWaitsAfterSplit(c)
		}
		c.next.Cause = cmp.Or(next.cause, c.next.Cause)
		m.beginReelection(c)
	case next.to == nil:
		m.resign(c)
	default:
		c.next.Successor = next.to.Stamp
		c.next.Handover = next.cause
		if next.cause == standing.Ejected {
			c.ejections++
		}
		if next.cause == standing.Switchover {
			c.next.Forced = next.to.Standing().Incomplete
		}
		if c.switchover != nil {
			c.switchover.handedOver = true
		}
		m.enter(c, HandedOver)
	}
}

// dueHandover returns the handover that is due for the active instance c, and reports whether there is one.
func (m *Machine) dueHandover(c *candidate) (handoverPlan, bool) {
	s := &c.next
	// A configuration change has made c's term obsolete, so c ends it. It names no successor, since the same change removes
	// the standbys from this election.
	if m.hasOutdatedScope(c) || c.holdsObsoleteTerm() {
		c.switchover = nil
		return handoverPlan{reelects: !s.Left && c.list.Held}, true
	}
	next := m.successor(c)
	switch {
	case next.cause == standing.Failback && m.postponesFailback(c):
		return handoverPlan{}, false
	case next.to != nil:
		return next, true
	case s.Left:
		return handoverPlan{cause: CauseOfLeaving(c.entry)}, true
	case c.ineligible.lacksPermission, c.ineligible.drained && m.areAllInstancesDrained(c):
		return handoverPlan{cause: standing.InstanceDrained}, true
	// A callee that is active without having been elected now stands for election, unless it is only waiting to hand over
	// for a switchover or drain.
	case s.Term == 0:
		return handoverPlan{reelects: true}, !s.Switching && !c.ineligible.drained
	case s.Term < m.ledger.LargestTerm(c.key) && m.isOnlyHolder(c):
		// Another callee was active in a larger term on the other side of a network partition, so c's term would be rejected
		// for ever as a fencing token. c therefore seeks a new term. It first waits for all routers' registrations: if they
		// show that the other callee is still active, that callee stays active instead.
		return handoverPlan{reelects: true, cause: standing.Recovered}, true
	}
	return handoverPlan{reelects: true}, c.declared == nil && m.ownLease(c) != nil
}

// isOnlyHolder reports whether all reachable routers have sent their registrations, and these show no other holder than c.
func (m *Machine) isOnlyHolder(c *candidate) bool {
	return !m.members.RegistrationsPending && !m.ledger.HasRival(c.id())
}

// areAllInstancesDrained reports whether this router's version of spec.traffic drains all standbys of the drained active
// instance c. It ignores the standbys' own drained flags, which their routers may have set from another version of the spec.
// So c keeps serving until the routers agree.
func (m *Machine) areAllInstancesDrained(c *candidate) bool {
	return c.list.Find(func(e *registry.Entry) bool {
		if e == c.entry || e.Left() || e.Standing().Barred || !e.Member.Up.Load() {
			return false
		}
		instance, authID, _ := m.table.InstanceOf(e.Session)
		return !m.isDrainedBySpec(c.key, instance, authID)
	}) == nil
}

// successor returns a handover to the best standby that should replace the active instance c, skipping standbys known to be
// unable to take over. It returns the zero value if there is none.
func (m *Machine) successor(c *candidate) handoverPlan {
	if c.next.Away && c.switchover == nil && m.hasReturned(c) {
		return handoverPlan{to: returningEntry(c), cause: standing.Returned}
	}
	var unfit []*registry.Entry
	for len(unfit) < maxSuccessors {
		to, reason := m.chooseSuccessor(c, unfit)
		if reason != succession.Requested {
			c.switchover = nil
		}
		if to == nil {
			break
		}
		next := handoverPlan{to: to, cause: m.causeOf(c, to, reason), planned: !c.next.Left && !c.next.Unreachable}
		if !next.planned {
			return next
		}
		m.pollAfter(c, pollInterval)
		why := m.whyUnfit(c, to, reason)
		if why == "" {
			return next
		}
		m.noteUnfitSuccessor(c, next, why, len(unfit) == 0)
		unfit = append(unfit, to)
	}
	return handoverPlan{}
}

// chooseSuccessor returns the standby that should replace the active instance c, or nil, and the reason; see
// succession.Choose. The parameter except lists standbys to ignore.
func (m *Machine) chooseSuccessor(c *candidate, except []*registry.Entry) (*registry.Entry, succession.Reason) {
	s := &c.next
	active := &succession.Active{
		Instance: instanceOf(c.entry, 0), Left: s.Left || c.reregistered, Drained: c.ineligible.applies(),
		ChosenBySwitchover: s.Pinned, ForcedDespiteMissingProcedures: s.Forced, MaxPositionAtActivation: s.Horizon,
	}
	active.Health, _ = c.health()
	if m.shouldHandOverForShutdown(c) {
		active.Drained = true
		active.Health = max(active.Health, succession.Leaving)
	}
	standbys := func(yield func(succession.Instance) bool) {
		for i := range c.list.Entries {
			e := &c.list.Entries[i]
			if e == c.entry || !e.Eligible() || e.Standing().Service != "" || slices.Contains(except, e) {
				continue
			}
			standby := instanceOf(e, i)
			standby.SwitchoverRequested = c.switchover != nil && c.switchover.to == e.Session && !c.switchover.refused()
			// Allow no failback if this router has no failover settings for the election: it cannot tell whether
			// failover.prefer lists the active instance too.
			standby.FailbackDelayPassed = standby.FailbackDelayPassed && c.declared != nil
			standby.SupersedesActive = m.supersedes(c, e)
			if standby.Incomplete && !c.pool && !m.isRestartOfFailedRelease(c.election, e) {
				covered := m.coverageOf(c.election, e)
				standby.ManifestProcedures = covered.inManifest
				standby.PredecessorProcedures = covered.sharedWithActive
			}
			if !yield(standby) {
				return
			}
		}
	}
	best, reason := succession.Choose(active, standbys, c.list.Invoke == registry.Last)
	if reason == succession.NoChange {
		return nil, succession.NoChange
	}
	return &c.list.Entries[best.ID], reason
}

func instanceOf(e *registry.Entry, id int) succession.Instance {
	health, _ := e.Handicap()
	instance := e.Standing().Succession(e.Stamp, health)
	instance.ID = id
	return instance
}

// causeOf translates the reason for a handover from c into the cause that statuses and events show.
func (m *Machine) causeOf(c *candidate, to *registry.Entry, reason succession.Reason) standing.Cause {
	switch reason {
	case succession.Requested:
		return standing.Switchover
	case succession.Preferred:
		return standing.Failback
	case succession.Drained, succession.Healthier:
		_, cause := c.health()
		return cmp.Or(cause, CauseOfLeaving(c.entry))
	case succession.NoActiveInstance:
		if c.next.Away && to == returningEntry(c) {
			return standing.Returned
		}
		return CauseOfLeaving(c.entry)
	}
	return standing.Registered
}

// CauseOfLeaving returns the cause to report when the callee e is replaced because its registration has ended.
func CauseOfLeaving(e *registry.Entry) standing.Cause {
	switch {
	case e.Standing().Away:
		return standing.NotReturned
	case e.Unreachable():
		return standing.Unreachable
	case e.Member.Draining.Load():
		return standing.Drain
	case !e.Member.Up.Load():
		return standing.RouterLost
	}
	return standing.CalleeLeft
}

// whyUnfit returns why standby must not replace the active instance c, or "". It keeps pinging the standby.
func (m *Machine) whyUnfit(c *candidate, standby *registry.Entry, reason succession.Reason) string {
	forced := c.switchover != nil && c.switchover.force
	repairs := reason == succession.Healthier && m.hasEjectedProcedure(c, standby)
	// A handover in a load-balanced service moves only the background job, so no procedure can be lost.
	if reason.NeedsAllProcedures() && !forced && !repairs && !c.pool {
		missing := m.missingProcedures(c, standby)
		if len(missing) > 0 {
			return fmt.Sprintf("it has not registered %q", missing[0].URI)
		}
	}
	if m.host.Ping(standby, c.key) == Silent {
		return fmt.Sprintf("it did not answer a ping within %v", PingWait)
	}
	return ""
}

// PingWait is how long a standby may take to answer a ping before it counts as silent.
const PingWait = 2 * time.Second

func (m *Machine) noteUnfitSuccessor(c *candidate, next handoverPlan, why string, best bool) {
	switch {
	case c.switchover != nil:
		c.switchover.refusal = why
	case best && c.lastLoggedUnfitStandby != next.to.Stamp:
		c.lastLoggedUnfitStandby = next.to.Stamp
		m.logger.Warn("a standby cannot take over", "procedure", c.key.URI, "realm", c.key.Realm,
			"standby", m.table.NameOf(next.to).String(), "cause", next.cause, "reason", why)
	}
}

// mayProceed reports whether a handover from the active instance c may begin or continue, given the successor's health and
// c's long-running calls.
func (m *Machine) mayProceed(c *candidate, next handoverPlan) bool {
	switch {
	case !next.planned, c.reregistered:
	case next.cause == standing.Switchover:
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
	case next.reelects:
		m.poll(c)
		return !m.mergeAwaitsJob(c)
	case next.planned && next.cause == standing.Switchover:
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
	case m.awaitsJob(c), next.cause != standing.Switchover && m.awaitsReturn(c):
		return false
	case next.planned && m.host.Ping(next.to, c.key) != Alive:
		return false
	}
	return m.hasFinished(c, next) && (!next.reelects || !m.mergeAwaitsCalls(c))
}

// hasFinished reports whether the open calls of the active instance c have ended, or the handover need no longer wait for
// them.
func (m *Machine) hasFinished(c *candidate, next handoverPlan) bool {
	session := c.entry.Session
	if (c.next.Left && !m.sessionOpen(session)) || (next.reelects && m.table.Flaw.Is(flaw.NewTermWithOpenCalls)) {
		return true
	}
	own := m.callsToFinish(c)
	all := m.openCallsOfSession(c)
	switch {
	case all.Done() && !all.callbacks && own.Done():
		return true
	case own.Awaited && all.Calling && m.needsSuccessor(c, next, own):
		return true
	case next.reelects:
	case !c.list.Exclusive && (c.next.Unreachable || next.cause == standing.Ejected): // do not wait: a failed callee's calls may never end
		return true
	case next.cause == standing.Switchover:
		return c.switchover.force && !m.now.Before(c.switchover.deadline)
	case next.cause == standing.Failback:
		return false
	}
	if m.now.Sub(c.phaseSince) < c.finishWithin() {
		return false
	}
	m.logger.Warn("the active callee has not finished its calls within failover.finishWithin",
		"procedure", c.key.URI, "realm", c.key.Realm, "session", session, "cause", next.cause)
	return true
}

// needsSuccessor reports whether the active instance c has called its own service and can get the answer only from its
// successor, because c has not registered that procedure.
func (m *Machine) needsSuccessor(c *candidate, next handoverPlan, work contract.Work) bool {
	if c.next.Left {
		return !c.next.Away && slices.ContainsFunc(work.Waiting, func(uri string) bool {
			list := m.list(Key{Realm: c.key.Realm, Match: registry.Exact, URI: uri})
			return len(list.Entries) == 0 || !list.Open() // a load-balanced (Open) procedure with callees needs no successor
		})
	}
	if next.to == nil {
		return false
	}
	own := m.proceduresByInstance[c.key][c.entry.Session]
	successor := m.proceduresByInstance[c.key][next.to.Session]
	return own != nil && successor != nil && slices.ContainsFunc(work.Waiting, func(uri string) bool {
		procedure := Key{Realm: c.key.Realm, Match: registry.Exact, URI: uri}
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
func (m *Machine) callsToFinish(c *candidate) contract.Work {
	work := m.openCallsOf(c)
	if len(work.Long) > 0 && !work.HasShort && len(c.awaitedLongCalls(m.now, work.Long)) == 0 {
		return contract.Work{}
	}
	return work
}

// openCallsOf returns the open calls of the callee c that a handover has to consider. A call that has ended for its caller,
// as by a timeout, may still be running, so it is included for another failover.finishWithin. If the invocation policy
// chooses the callee, as with load balancing, the result is empty unless a call that c received as the elected callee is
// still open.
func (m *Machine) openCallsOf(c *candidate) (work contract.Work) {
	ended := m.now.Add(-c.finishWithin())
	scope := tenure.ScopeOf(c.key)
	t := m.scopeStateOf(c.key, c.entry)
	switch {
	case t != nil:
		scope = t.Scope()
	case m.declared[c.key] != nil:
		scope = m.declared[c.key].scope
	}
	switch callee := c.entry.Handle.(type) {
	case contract.HandoverCallee:
		work = callee.UnfinishedOf(func(match wamp.Match, uri string) bool {
			return scope.Contains(Key{Realm: c.key.Realm, Match: match, URI: uri})
		}, ended)
	case contract.WorkReporter: // a callee that reports only the calls of one registration
		work = callee.Unfinished(c.procedure.ID, ended)
	}
	switch {
	case work.Done(), !c.pool && !c.holdsObsoleteTerm() && !m.hasLoadBalancedProcedure(c, scope):
		return work
	case work.HasTerm:
		// The calls that this session has made can be answered without a successor, so they are no reason to cut the
		// handover short.
		work.Awaited = false
		return work
	}
	return contract.Work{}
}

// sessionOpenCalls sums up a session's open calls over all services and procedures whose handover is waiting for these calls to
// finish. They are handed over together, since their calls may depend on each other.
type sessionOpenCalls struct {
	contract.Work
	// callbacks is true if the session still accepts calls from other services during the handover, since its open calls may
	// depend on them.
	callbacks bool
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
	_, lists := c.entry.Handle.(contract.HandoverCallee)
	if lists && allOpenCallsOf(c.callee(), noTime).Done() {
		return all
	}
	for key := range m.sessions[session].finishing {
		all.Add(m.callsToFinish(m.find(key, session)))
	}
	if m.cache.openCalls == nil {
		m.cache.openCalls = map[wamp.ID]sessionOpenCalls{}
	}
	m.cache.openCalls[session] = all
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
	if r != nil && !r.pausesAll {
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
