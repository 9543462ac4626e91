package election

import (
	"maps"
	"slices"
	"time"

	"github.com/wamp-operator/wamp-operator/router/cluster/internal/protocol"
	"github.com/wamp-operator/wamp-operator/router/cluster/internal/standing"
	"github.com/wamp-operator/wamp-operator/router/cluster/registry"
	"github.com/wamp-operator/wamp-operator/router/internal/base/contract"
	"github.com/wamp-operator/wamp-operator/router/internal/base/longcalls"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// A planned handover begins with a run-out: the holder keeps its job, and serves all but the procedures that package longcalls
// pauses, until no long call is open. If a call turns out to be long only when all calls wait for it, the run-out goes on.
// The elections of a session run out together, since their calls may depend on each other. Calls whose duringHandover is
// Overlap or End are not waited for at all; the dealer leaves them out.
//
// A call outlasts a handover when it has been open for finishWithin since the handover was due. A failback waits for such
// a call, a switchover without force fails, and any other handover goes on. Streams have rules of their own: see streams.go.

const (
	// partnerPatience is how long a regrouping waits for a moment that suits its partners too, as a multiple of finishWithin.
	partnerPatience = 3
	// maxLateCall is how long a switchover waits for a call that the holder got during the run-out. Such a call would have
	// gone to the successor without the run-out, so it is no reason to fail after finishWithin.
	maxLateCall = 5 * time.Minute
)

// runOutSeat is the part of a seat that concerns the run-out.
type runOutSeat struct {
	// since is when the handover became due. It is zero exactly if the election is in no run-out.
	since time.Time
	// limit is the time after which a call outlasts the handover. insists reports that the handover then goes on.
	limit   time.Duration
	insists bool
	// endsStreams reports that the handover ends endless streams.
	endsStreams       bool
	hurried, optional bool // see longcalls.Situation
	// stuck reports that a switchover has waited long enough for a call. It is cleared when the election leaves the run-out.
	stuck bool
}

// outlasts reports whether a call has been open for a time since the handover became due.
func (s *runOutSeat) outlasts(now time.Time, call longcalls.Call, limit time.Duration) bool {
	return !s.since.IsZero() && min(call.Age, now.Sub(s.since)) >= limit
}

// awaited returns those of the long calls of a session that a handover has not given up.
func (s *seat) awaited(now time.Time, calls []longcalls.Call) []longcalls.Call {
	streams := s.givenUpStreams(now, calls)
	return slices.DeleteFunc(slices.Clone(calls), func(call longcalls.Call) bool {
		return streams[call.ID] || (s.runOut.insists && s.runOut.outlasts(now, call, s.runOut.limit))
	})
}

// runOut is the state that the handovers away from a session share.
type runOut struct {
	elections map[Key]struct{}
	since     time.Time
	// handle is used to inspect the open calls of the session, and realm is the name of its realm. finishWithin is the longest
	// failover.finishWithin among the elections that have joined.
	handle       registry.CalleeHandle
	realm        string
	finishWithin time.Duration

	// clear reports that no long call was awaited at the last tick. begun reports that a holder has acted on that. It is
	// cleared when the holder serves on, because a call has turned out to be long or a partner still runs out.
	clear, begun bool
	// paused is published in the records of the procedures. pausedSince is when it last grew.
	paused      longcalls.Pauses
	pausedSince time.Time
	// pausesAll reports that the handover goes on although the paused procedures have long calls; see lacksCallbacks. It is
	// cleared when no procedure is paused, or the holder serves on.
	pausesAll bool
	// hurried reports that the slow procedures without an open call were paused too.
	hurried bool
	// heldUp reports that a call has outlasted a failback. Gaps would then slow down other calls to no purpose.
	heldUp bool
	// urgent reports that a handover other than a failback was among the elections at the last tick.
	urgent bool
	// reportAt is when the calls that delay the handover are reported next.
	reportAt time.Time
}

// runsOut reports whether a holder that is to be replaced is fit to serve on meanwhile.
func runsOut(c *candidate, next change) bool {
	unfit := c.next.Left || c.next.Barred || isFailing(c.entry) || c.ejection.pending || c.stepsBack
	return !unfit && !c.pool && !c.outlastsElection() && next.cause != standing.Recovered
}

// joinRunOut adds a holder to the run-out of its session.
func (m *Machine) joinRunOut(c *candidate, next change) {
	session := c.entry.Session
	r := m.runOuts[session]
	if r == nil {
		r = &runOut{since: m.now, handle: c.entry.Handle, realm: c.key.Realm, paused: longcalls.Pauses{}, reportAt: m.now.Add(longcalls.MaxFullPause)}
		m.runOuts[session] = r
		m.awaitGap(r, true)
		r.clear = len(allWorkOf(r.handle, noTime).Long) == 0 // otherwise the next tick decides, when the other elections have joined
	}
	add(&r.elections, c.key)
	s := &c.runOut
	if s.since.IsZero() {
		s.since = m.now
	}
	r.finishWithin = max(r.finishWithin, c.finishWithin())
	s.limit = c.finishWithin()
	s.insists = next.cause != standing.Failback
	s.hurried = m.isLeaving(session)
	s.endsStreams = s.insists && !s.hurried
	if o := c.switchover; o != nil {
		s.limit = o.limit
		s.insists = o.force
		s.endsStreams = true
		s.hurried = s.hurried || o.force
	}
	s.optional = next.cause == standing.Failback && !s.hurried
}

// postponesFailback reports whether the failback of a holder has to wait for another handover of its session. A failback can
// wait for long calls without end, so it shares a run-out only if it has joined already and no such call is open.
func (m *Machine) postponesFailback(c *candidate) bool {
	r := m.runOuts[c.entry.Session]
	if r == nil || !r.urgent || m.isLeaving(c.entry.Session) {
		return false
	}
	return m.runOutOf(c) == nil || !r.clear
}

// leaveRunOut removes an election from the run-out of a session, if it is in it.
func (m *Machine) leaveRunOut(s *seat, key Key, session wamp.ID) {
	if s.runOut.since.IsZero() {
		return
	}
	s.runOut = runOutSeat{}
	r := m.runOuts[session]
	delete(r.elections, key)
	if len(r.elections) == 0 {
		delete(m.runOuts, session)
		m.awaitGap(r, false)
		m.wakePaused(r.realm, session, r.paused)
	}
}

func (m *Machine) awaitGap(r *runOut, awaits bool) {
	if callee, ok := r.handle.(contract.SlowCallee); ok {
		m.Out.Callbacks = append(m.Out.Callbacks, func() { callee.AwaitGap(awaits) })
	}
}

// runOutOf returns the run-out that a holder is in, or nil.
func (m *Machine) runOutOf(c *candidate) *runOut {
	if c.runOut.since.IsZero() {
		return nil
	}
	return m.runOuts[c.entry.Session]
}

// isPaused reports whether a run-out has paused the procedure of a record.
func (m *Machine) isPaused(c *candidate) bool {
	r := m.runOuts[c.entry.Session]
	if r == nil {
		return false
	}
	_, paused := r.paused[longcalls.Procedure{Match: c.key.Match, URI: c.key.URI}]
	return paused
}

// wakePaused has the records of some procedures derived, which publishes whether they are paused.
func (m *Machine) wakePaused(realm string, session wamp.ID, procedures longcalls.Pauses) {
	key := func(p longcalls.Procedure) Key { return Key{Realm: realm, Match: p.Match, URI: p.URI} }
	order := func(a, b longcalls.Procedure) int { return compareKeys(key(a), key(b)) }
	for _, p := range slices.SortedFunc(maps.Keys(procedures), order) {
		m.wakeSession(key(p), session)
	}
}

// mayStopJob reports whether long calls allow a handover to stop the job.
func (m *Machine) mayStopJob(c *candidate, next change) bool {
	r := m.runOutOf(c)
	switch {
	case r == nil:
		return true
	case !r.begun && !m.hasRunOut(c, next):
		return false
	case next.regroups && m.awaitsPartnerRunOut(c):
		m.pollAfter(c, recheck)
		r.begun = false
		return false
	}
	r.begun = true
	return true
}

// hasRunOut reports whether no long call is open, or only the handover can end them.
func (m *Machine) hasRunOut(c *candidate, next change) bool {
	r := m.runOutOf(c)
	if r == nil || r.clear {
		return true
	}
	m.pollAfter(c, recheck)
	return m.waitsFor(c, next.to) || m.isBlockedByPartner(c)
}

// advanceRunOuts decides for each session which procedures are paused, and whether all may be.
func (m *Machine) advanceRunOuts() {
	for _, session := range slices.Sorted(maps.Keys(m.runOuts)) {
		r := m.runOuts[session]
		s, leased := m.situationOf(r, session)
		r.urgent = !s.Optional
		work := allWorkOf(r.handle, m.now.Add(-r.finishWithin))
		s.Gap = work.Gap
		open := longcalls.ByProcedure(m.awaitedCalls(r, session, work.Long), s.Waited)
		before := maps.Clone(r.paused)
		if p := s.Gap.Procedure; p != nil && r.begun && len(open) == 0 && !r.paused[*p] { // the gap has to last until the job has stopped
			r.paused[*p] = false
		}
		servesOn := m.planPauses(r, session, before, open, s)
		m.reportDelays(r, open)
		outlasts := func(l *longcalls.OpenCalls) bool { return min(l.Oldest.Age, s.Waited) >= s.Limit }
		if heldUp := s.Optional && slices.ContainsFunc(slices.Collect(maps.Values(open)), outlasts); heldUp != r.heldUp {
			r.heldUp = heldUp
			m.awaitGap(r, !heldUp)
		}
		r.pausesAll = !servesOn && len(r.paused) > 0 && (r.pausesAll || m.lacksCallbacks(session))
		if r.pausesAll {
			open = nil
		}
		allWait := len(m.sessions[session].finishing) > 0
		tooLong := func(l *longcalls.OpenCalls) bool { return l.Oldest.Age >= min(longcalls.MaxFullPause, s.Limit) }
		resumes := r.begun && slices.ContainsFunc(slices.Collect(maps.Values(open)), tooLong) && (allWait || (servesOn && !leased))
		if resumes || r.clear != (len(open) == 0) {
			r.begun = r.begun && !resumes
			r.clear = len(open) == 0
			for _, key := range sortedKeys(r.elections) {
				m.wakeSession(key, session)
			}
		}
	}
}

// lacksCallbacks reports whether a session may need callbacks that an older router holds back. Such a router passes them on
// only in phase Finishing.
func (m *Machine) lacksCallbacks(session wamp.ID) bool {
	isOlder := func(peer *registry.Member) bool {
		return peer.Link.Load() != nil && peer.Protocol.Load() < protocol.PausedRecords
	}
	return len(m.sessions[session].callbacks) > 0 && slices.ContainsFunc(m.host.Peers(), isOlder)
}

// situationOf sums up the handovers of a session, and reports whether a job of theirs has its lease.
func (m *Machine) situationOf(r *runOut, session wamp.ID) (s longcalls.Situation, leased bool) {
	s = longcalls.Situation{Waited: m.now.Sub(r.since), Optional: true}
	for key := range r.elections {
		seat := m.elections[key].seats[session]
		s.Limit = max(s.Limit, seat.runOut.limit)
		s.Hurried = s.Hurried || seat.runOut.hurried
		s.Optional = s.Optional && seat.runOut.optional
		if m.hasLease(key, session) {
			leased = true
			s.AwaitsJob = s.AwaitsJob || (seat.phase == Stopping && m.now.Sub(seat.phaseSince) >= longcalls.QuickCall)
		}
	}
	return s, leased
}

// planPauses updates and publishes the paused procedures of a session. The result is that of longcalls.Pauses.Plan.
func (m *Machine) planPauses(r *runOut, session wamp.ID, before longcalls.Pauses, open map[longcalls.Procedure]*longcalls.OpenCalls, s longcalls.Situation) bool {
	callee, ok := r.handle.(contract.SlowCallee)
	if ok && s.Hurried && !r.hurried {
		for _, procedure := range callee.SlowProcedures(s.Limit / 2) {
			r.paused[procedure] = true
		}
	}
	r.hurried = s.Hurried
	maps.DeleteFunc(r.paused, func(p longcalls.Procedure, _ bool) bool { return m.pausingHolder(r, p, session) == nil })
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
func (m *Machine) awaitedCalls(r *runOut, session wamp.ID, all []longcalls.Call) (awaited []longcalls.Call) {
	calls := map[longcalls.Procedure][]longcalls.Call{}
	for _, call := range all {
		calls[call.Procedure] = append(calls[call.Procedure], call)
	}
	for procedure, long := range calls {
		c := m.pausingHolder(r, procedure, session)
		if c == nil {
			continue
		}
		for _, call := range c.awaited(m.now, long) {
			awaited = append(awaited, call)
			if c.switchover != nil && c.runOut.outlasts(m.now, call, c.runOut.limit) {
				c.runOut.stuck = c.runOut.stuck || call.Age >= min(m.now.Sub(c.runOut.since), maxLateCall)
			}
		}
	}
	return awaited
}

// pausingHolder returns the holder in a run-out whose pause would stop the calls of a procedure, or nil.
func (m *Machine) pausingHolder(r *runOut, p longcalls.Procedure, session wamp.ID) *candidate {
	procedure := Key{Realm: r.realm, Match: p.Match, URI: p.URI}
	key := m.electionHeldBy(session, procedure)
	_, joined := r.elections[key]
	if !joined || m.list(procedure).Open() {
		return nil
	}
	return m.lookUp(key, session)
}

// reportDelays reports the calls that have delayed a handover for longcalls.MaxFullPause, and again every minute.
func (m *Machine) reportDelays(r *runOut, open map[longcalls.Procedure]*longcalls.OpenCalls) {
	callee, ok := r.handle.(contract.SlowCallee)
	if !ok || len(open) == 0 || m.now.Before(r.reportAt) {
		return
	}
	r.reportAt = m.now.Add(time.Minute)
	for _, l := range open {
		m.Out.Callbacks = append(m.Out.Callbacks, func() { callee.NoteDelay(l.Oldest) })
	}
}

// allWorkOf returns the calls of all procedures of a session, except those that ended for their callers before a time.
func allWorkOf(handle registry.CalleeHandle, ended time.Time) contract.Work {
	callee, ok := handle.(contract.ServiceCallee)
	if !ok {
		return contract.Work{}
	}
	return callee.UnfinishedOf(func(wamp.Match, string) bool { return true }, ended)
}
