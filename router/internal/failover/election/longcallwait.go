package election

import (
	"maps"
	"slices"
	"time"

	"github.com/wamp-operator/wamp-operator/router/internal/failover/longcalls"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// A planned handover begins by waiting until the active instance has no long-running call open. Meanwhile the instance keeps
// its background job, and serves all procedures except those that package longcalls pauses. If a call turns out to be long
// only after all new calls were paused, the handover goes back to this wait. All elections of a session share one wait,
// since their calls may depend on each other. Calls whose duringHandover is Overlap or End are not waited for at all; the
// dealer does not report them.
//
// The wait for a call times out if the call is open for failover.finishWithin after the handover became due. A failback then
// keeps waiting, a switchover without force fails, and any other handover proceeds. Streams have rules of their own: see
// streams.go.

const (
	// An edit can merge the procedures of several active instances into one service. Each instance then waits for the
	// others' long-running calls for at most mergeTimeoutFactor times failover.finishWithin.
	mergeTimeoutFactor = 3
	// lateCallTimeout is how long a switchover waits for a call that the active instance received after the switchover was
	// ordered. The instance got that call only because it kept serving while older calls finished, so the usual timeout,
	// finishWithin, does not make the switchover fail.
	lateCallTimeout = 5 * time.Minute
)

// electionLongCallWait holds the timeouts and state with which the handover of one service or procedure waits for the active
// instance's long-running calls.
type electionLongCallWait struct {
	// since is when the handover became due. It is non-zero exactly while this election takes part in its session's wait for
	// long-running calls.
	since time.Time
	// limit is how long an open call may delay the handover. proceedsOnTimeout is true if the handover then goes ahead
	// although the call is still open.
	limit             time.Duration
	proceedsOnTimeout bool
	// givesUpStreams is true if the handover does not wait for streams that appear to be endless.
	givesUpStreams bool
	// forcedOrStopping is true if the session is about to stop, or a switchover is forced. optional is true if neither applies and
	// the handover is only a failback to a preferred instance, which can wait.
	// hurries is the value of succession.Rule.Hurries for the handover.
	forcedOrStopping, optional, hurries bool
	// switchoverTimedOut is true if a switchover has timed out waiting for an open call. It is cleared when the wait for long-running
	// calls ends.
	switchoverTimedOut bool
}

// callExceedsLimit reports whether call has been open for at least limit, counting only the time since the handover became due.
func (w *electionLongCallWait) callExceedsLimit(now time.Time, call longcalls.Call, limit time.Duration) bool {
	return !w.since.IsZero() && min(call.Age, now.Sub(w.since)) >= limit
}

// awaitedLongCalls returns the long calls in calls for which the handover still waits.
func (s *candidateState) awaitedLongCalls(now time.Time, calls []longcalls.Call) []longcalls.Call {
	streams := s.streamsNotAwaited(now, calls)
	return slices.DeleteFunc(slices.Clone(calls), func(call longcalls.Call) bool {
		return streams[call.ID] || (s.longCallWait.proceedsOnTimeout && s.longCallWait.callExceedsLimit(now, call, s.longCallWait.limit))
	})
}

// longCallWait is the state of the wait for a session's long calls, with which a planned handover begins. All elections that the
// session is handing over share it.
type longCallWait struct {
	elections map[Key]struct{}
	since     time.Time
	// callee is used to inspect the open calls of the session, and realm is the name of its realm. finishWithin is the
	// longest failover.finishWithin among the services and procedures being handed over.
	callee       Callee
	realm        string
	finishWithin time.Duration

	// noLongCalls is true if there was no long call to wait for at the last tick. jobStopAllowed is true once the handover
	// may ask the session's background job to stop. It is reset when the session goes back to serving, because a call has
	// turned out to be long, or an instance whose procedures are merged into the same service still has long calls.
	noLongCalls, jobStopAllowed bool
	// paused holds the procedures whose new calls all routers hold back, so that their open calls can finish. pausedSince is
	// when the set last grew.
	paused      longcalls.Pauses
	pausedSince time.Time
	// pausedSlowProcedures is true once a forced switchover, or the handover of a stopping session, has also held back new
	// calls of the procedures that are known to be slow but have no open call.
	pausedSlowProcedures bool
	// failbackOverdue is true if an open call has delayed a failback beyond its time limit. The dealer then stops holding
	// back new calls briefly after each long call. That normally lets a handover find the callee idle, but would now only
	// slow down other calls.
	failbackOverdue bool
	// urgent is true if, at the last tick, the session had a handover that cannot be put off: any handover but a failback,
	// or any at all if the session is about to stop.
	urgent bool
	// reportAt is when the calls that delay the handover are reported next.
	reportAt time.Time
}

// startLongCallWait makes the given handover wait for the long-running calls of the active instance c, and sets the timeouts
// for that wait. All handovers of one session share the wait; the first starts it.
func (m *Machine) startLongCallWait(c *candidate, next handoverPlan) {
	session := c.entry.Session
	r := m.longCallWaits[session]
	if r == nil {
		r = &longCallWait{since: m.now, callee: c.callee(), realm: c.key.Realm, paused: longcalls.Pauses{}, reportAt: m.now.Add(longcalls.MaxFullPause)}
		m.longCallWaits[session] = r
		m.setPauseAfterLongCalls(r, true)
		// If long-running calls are open, the next tick decides how to wait for them. By then the session's other handovers
		// have begun too.
		r.noLongCalls = len(allOpenCallsOf(r.callee, noTime).Long) == 0
	}
	add(&r.elections, c.key)
	s := &c.longCallWait
	if s.since.IsZero() {
		s.since = m.now
	}
	r.finishWithin = max(r.finishWithin, c.finishWithin())
	s.limit = c.finishWithin()
	s.proceedsOnTimeout = !next.Patient
	s.hurries = next.Hurries
	s.forcedOrStopping = m.isLeaving(session)
	s.givesUpStreams = s.proceedsOnTimeout && !s.forcedOrStopping
	if o := c.switchover; o != nil {
		s.limit = o.limit
		s.proceedsOnTimeout = o.force
		s.givesUpStreams = true
		s.forcedOrStopping = s.forcedOrStopping || o.force
	}
	s.optional = next.Patient && !s.forcedOrStopping
}

// postponesFailback reports whether a failback from c must wait, for one of two things.
//
// It does not begin while another holder is left from a split. That holder's router restarts the failback wait when its
// holder yields, so until then its records show a wait that has passed on the wrong side of the split.
//
// It also waits until a more urgent handover of the same session is over. A failback can wait for long calls without limit,
// so the two proceed together only if the failback has already begun and no long call is open.
func (m *Machine) postponesFailback(c *candidate) bool {
	r := m.longCallWaits[c.entry.Session]
	// A handover that skips the wait for long calls can have one open in phase Finishing, which the failback would wait for too.
	otherIsFinishing := r == nil && len(m.sessions[c.entry.Session].finishing) > 0
	if c.phase == Active && (otherIsFinishing || !m.isOnlyHolder(c)) {
		return true
	}
	if r == nil || !r.urgent || m.isLeaving(c.entry.Session) {
		return false
	}
	return m.longCallWaitOf(c) == nil || !r.noLongCalls
}

// stopLongCallWait stops the handover of key from waiting for the session's long-running calls. If no other handover of the
// session waits for them, its paused procedures get calls again.
func (m *Machine) stopLongCallWait(s *candidateState, key Key, session wamp.ID) {
	if s.longCallWait.since.IsZero() {
		return
	}
	s.longCallWait = electionLongCallWait{}
	r := m.longCallWaits[session]
	delete(r.elections, key)
	if len(r.elections) == 0 {
		delete(m.longCallWaits, session)
		m.setPauseAfterLongCalls(r, false)
		m.wakePaused(r.realm, session, r.paused)
	}
}

func (m *Machine) setPauseAfterLongCalls(r *longCallWait, awaits bool) {
	m.Out.Callbacks = append(m.Out.Callbacks, func() { r.callee.AwaitGap(awaits) })
}

// longCallWaitOf returns the state of the wait for long calls that precedes the handover of c, or nil if c is not waiting.
func (m *Machine) longCallWaitOf(c *candidate) *longCallWait {
	if c.longCallWait.since.IsZero() {
		return nil
	}
	return m.longCallWaits[c.entry.Session]
}

// isPaused reports whether new calls of c's procedure are held back, so that its long calls can finish before a handover.
func (m *Machine) isPaused(c *candidate) bool {
	r := m.longCallWaits[c.entry.Session]
	if r == nil {
		return false
	}
	_, paused := r.paused[longcalls.Procedure{Match: c.key.Match, URI: c.key.URI}]
	return paused
}

// wakePaused queues the session's registrations of procedures for evaluation, which tells the other routers whether to hold
// back their new calls.
func (m *Machine) wakePaused(realm string, session wamp.ID, procedures longcalls.Pauses) {
	key := func(p longcalls.Procedure) Key { return Key{Realm: realm, Match: p.Match, URI: p.URI} }
	order := func(a, b longcalls.Procedure) int { return key(a).Compare(key(b)) }
	for _, p := range slices.SortedFunc(maps.Keys(procedures), order) {
		m.wakeSession(key(p), session)
	}
}

// mayStopJob reports whether the handover from the active instance c has finished waiting for long-running calls, so that it
// may ask c's background job to stop.
func (m *Machine) mayStopJob(c *candidate, next handoverPlan) bool {
	r := m.longCallWaitOf(c)
	switch {
	case r == nil:
		return true
	case !r.jobStopAllowed && !m.isLongCallWaitOver(c, next):
		return false
	case next.Reelects && m.mergeAwaitsLongCalls(c):
		m.pollAfter(c, pollInterval)
		r.jobStopAllowed = false
		return false
	}
	r.jobStopAllowed = true
	return true
}

// isLongCallWaitOver reports whether the handover from c can stop waiting for long-running calls: none is open, or they cannot finish
// until the handover completes.
func (m *Machine) isLongCallWaitOver(c *candidate, next handoverPlan) bool {
	r := m.longCallWaitOf(c)
	if r == nil || r.noLongCalls {
		return true
	}
	m.pollAfter(c, pollInterval)
	return m.isBlockedOnStandby(c, next.to) || m.isMergeDeadlocked(c)
}

// advanceLongCallWaits decides, for each session that waits for long calls before a handover, which procedures are paused and
// whether the handover may proceed.
func (m *Machine) advanceLongCallWaits() {
	for _, session := range slices.Sorted(maps.Keys(m.longCallWaits)) {
		r := m.longCallWaits[session]
		s, leased := m.pausePlanningInput(r, session)
		r.urgent = !s.Optional
		work := allOpenCallsOf(r.callee, m.now.Add(-r.finishWithin))
		s.Gap = work.Gap
		open := longcalls.ByProcedure(m.awaitedCalls(r, session, work.Long), s.Waited)
		before := maps.Clone(r.paused)
		// The dealer briefly holds back new calls of p, whose last long-running call has just ended. Keep holding them back
		// until the background job has stopped.
		if p := s.Gap.Procedure; p != nil && r.jobStopAllowed && len(open) == 0 && !r.paused[*p] {
			r.paused[*p] = false
		}
		servesOn := m.planPauses(r, session, before, open, s)
		m.reportDelays(r, open)
		outlasts := func(l *longcalls.OpenCalls) bool { return min(l.Oldest.Age, s.Waited) >= s.Limit }
		if heldUp := s.Optional && slices.ContainsFunc(slices.Collect(maps.Values(open)), outlasts); heldUp != r.failbackOverdue {
			r.failbackOverdue = heldUp
			m.setPauseAfterLongCalls(r, !heldUp)
		}
		allWait := len(m.sessions[session].finishing) > 0
		tooLong := func(l *longcalls.OpenCalls) bool { return l.Oldest.Age >= min(longcalls.MaxFullPause, s.Limit) }
		resumes := r.jobStopAllowed && slices.ContainsFunc(slices.Collect(maps.Values(open)), tooLong) && (allWait || (servesOn && !leased))
		if resumes || r.noLongCalls != (len(open) == 0) {
			r.jobStopAllowed = r.jobStopAllowed && !resumes
			r.noLongCalls = len(open) == 0
			for _, key := range sortedKeys(r.elections) {
				m.wakeSession(key, session)
			}
		}
	}
}

// pausePlanningInput combines the timeouts and urgency of all handovers of session, as input for deciding which procedures to
// pause. leased is true if the session holds the lease for a background job in any of these elections.
func (m *Machine) pausePlanningInput(r *longCallWait, session wamp.ID) (s longcalls.HandoverState, leased bool) {
	s = longcalls.HandoverState{Waited: m.now.Sub(r.since), Optional: true}
	for key := range r.elections {
		state := m.elections[key].candidates[session]
		s.Limit = max(s.Limit, state.longCallWait.limit)
		s.Urgent = s.Urgent || state.longCallWait.forcedOrStopping
		s.Hurries = s.Hurries || state.longCallWait.hurries
		s.Optional = s.Optional && state.longCallWait.optional
		if m.hasLease(key, session) {
			leased = true
			s.AwaitsJob = s.AwaitsJob || (state.phase == Stopping && m.now.Sub(state.phaseSince) >= longcalls.MaxQuickDuration)
		}
	}
	return s, leased
}

// planPauses decides which procedures of session get no new calls while a handover waits for its long-running calls, and
// publishes the decision. It reports whether any procedure still gets new calls although it has long-running calls open.
func (m *Machine) planPauses(r *longCallWait, session wamp.ID, before longcalls.Pauses, open map[longcalls.Procedure]*longcalls.OpenCalls, s longcalls.HandoverState) bool {
	if s.Urgent && !r.pausedSlowProcedures {
		for _, procedure := range r.callee.SlowProcedures(s.Limit / 2) {
			r.paused[procedure] = true
		}
	}
	r.pausedSlowProcedures = s.Urgent
	maps.DeleteFunc(r.paused, func(p longcalls.Procedure, _ bool) bool { return m.outgoingCalleeOf(r, p, session) == nil })
	servesOn := r.paused.Plan(open, s)
	if !maps.Equal(before, r.paused) {
		m.wakePaused(r.realm, session, before)
		m.wakePaused(r.realm, session, r.paused)
	}
	if len(r.paused) > len(before) {
		r.pausedSince = m.now
	}
	return servesOn
}

// awaitedCalls returns the long calls that the handovers of a session wait for.
func (m *Machine) awaitedCalls(r *longCallWait, session wamp.ID, all []longcalls.Call) (awaited []longcalls.Call) {
	calls := map[longcalls.Procedure][]longcalls.Call{}
	for _, call := range all {
		calls[call.Procedure] = append(calls[call.Procedure], call)
	}
	for procedure, long := range calls {
		c := m.outgoingCalleeOf(r, procedure, session)
		if c == nil {
			continue
		}
		for _, call := range c.awaitedLongCalls(m.now, long) {
			awaited = append(awaited, call)
			if c.switchover != nil && c.longCallWait.callExceedsLimit(m.now, call, c.longCallWait.limit) {
				c.longCallWait.switchoverTimedOut = c.longCallWait.switchoverTimedOut || call.Age >= min(m.now.Sub(c.longCallWait.since), lateCallTimeout)
			}
		}
	}
	return awaited
}

// outgoingCalleeOf returns the election state of session as the active callee of the procedure p, if p is being handed over
// and that handover takes part in the wait r. It returns nil otherwise, and for a load-balanced procedure, which a handover
// does not pause.
func (m *Machine) outgoingCalleeOf(r *longCallWait, p longcalls.Procedure, session wamp.ID) *candidate {
	procedure := Key{Realm: r.realm, Match: p.Match, URI: p.URI}
	key := m.electionWonBy(session, procedure)
	_, joined := r.elections[key]
	if !joined || m.list(procedure).Open() {
		return nil
	}
	return m.lookUp(key, session)
}

// reportDelays reports the calls that have delayed a handover for longcalls.MaxFullPause, and again every minute.
func (m *Machine) reportDelays(r *longCallWait, open map[longcalls.Procedure]*longcalls.OpenCalls) {
	if len(open) == 0 || m.now.Before(r.reportAt) {
		return
	}
	r.reportAt = m.now.Add(time.Minute)
	for _, l := range open {
		m.Out.Callbacks = append(m.Out.Callbacks, func() { r.callee.NoteDelay(l.Oldest) })
	}
}

// allOpenCallsOf returns a session's unfinished calls of all procedures. The parameter ended is a cutoff: calls that ended
// for their callers before that time, as by a timeout, are omitted.
func allOpenCallsOf(callee Callee, ended time.Time) Work {
	return callee.UnfinishedOf(func(wamp.Match, string) bool { return true }, ended)
}
