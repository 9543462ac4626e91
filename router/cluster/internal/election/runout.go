package election

import (
	"maps"
	"slices"
	"time"

	"github.com/wamp-operator/wamp-operator/router/cluster/internal/standing"
	"github.com/wamp-operator/wamp-operator/router/cluster/registry"
	"github.com/wamp-operator/wamp-operator/router/internal/base/contract"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// A planned handover begins with a run-out: the holder serves on, and keeps its job, until a pause is likely to be short.
// That is when no long call is open, or when the oldest one is about as old as the one before it was at its end. A pause
// that takes too long all the same is given up, and the run-out goes on. One that cannot succeed, because later calls of the
// same procedure are far from their end, is given up without having begun. After a few of these the next pause is the last,
// and lasts until the open calls have ended. A failback gains too little to fail calls for: it has no last pause, and tries
// less and less often. An instance that is stopping gets killed after a grace period, so it makes the last pause as soon as
// its long calls are seen to leave no gap.
//
// A call outlasts a handover when it has been open for finishWithin since the handover was due. A failback waits
// for such a call, a switchover without force fails, and any other handover goes on. A stream that does so is taken to be
// endless, like the other streams of its procedure, and the handover ends them. A failback ends no stream, and an instance that is
// leaving ends its streams itself.
//
// The elections of a session run out together, since their calls may depend on each other.

const (
	// partnerPatience is how long a regrouping waits for a moment that suits its partners too, as a multiple of finishWithin.
	partnerPatience = 3
	// maxLateCall is how long a switchover waits for a call that the holder got during the run-out. Such a call would have
	// gone to the successor without the run-out, so it is no reason to fail after finishWithin.
	maxLateCall = 5 * time.Minute

	streamEndedReason = "the stream was ended because streams of this procedure outlasted failover.finishWithin in a planned handover: open it again"
	ejectedReason     = "the stream was ended because its callee was ejected: open it again"
)

// runOutSeat is the part of a seat that concerns the run-out.
type runOutSeat struct {
	// since is when the handover became due. It is zero exactly if the election is in no run-out.
	since time.Time
	// limit is the time after which a call outlasts the handover. insists reports that the handover then goes on.
	limit   time.Duration
	insists bool
	// endsStreams reports that the handover ends endless streams.
	endsStreams bool
	urgency     urgency
	// stuck reports that a switchover has waited long enough for a call.
	stuck bool
}

// outlasts reports whether a call has been open for a time since the handover became due.
func (s *runOutSeat) outlasts(now time.Time, call contract.LongCall, limit time.Duration) bool {
	return !s.since.IsZero() && min(call.Age, now.Sub(s.since)) >= limit
}

// endlessProcedures returns the procedures whose streams a handover ends, given the long calls of a session.
func (s *seat) endlessProcedures(now time.Time, calls []contract.LongCall) procedureSet {
	if !s.runOut.endsStreams {
		return nil
	}
	endless := procedureSet{}
	for _, call := range calls {
		if call.Stream && s.runOut.outlasts(now, call, max(s.runOut.limit, s.finishWithin())) {
			endless[Key{Match: call.Match, URI: call.URI}] = true
		}
	}
	return endless
}

// procedureSet is a set of procedures of one realm. Its keys have no realm.
type procedureSet map[Key]bool

// hasStream reports whether a call is a stream of one of the procedures.
func (p procedureSet) hasStream(call contract.LongCall) bool {
	return call.Stream && p[Key{Match: call.Match, URI: call.URI}]
}

// isGivenUp reports whether a handover no longer waits for a call.
func (s *seat) isGivenUp(now time.Time, call contract.LongCall, endless procedureSet) bool {
	return (s.runOut.insists && s.runOut.outlasts(now, call, s.runOut.limit)) || endless.hasStream(call)
}

// runsOut reports whether a holder that is to be replaced is fit to serve on meanwhile.
func runsOut(c *candidate, next change) bool {
	unfit := c.next.Left || c.next.Barred || isFailing(c.entry) || c.stepsBack
	return !unfit && !c.pool && !c.outlastsElection() && next.cause != standing.Recovered
}

// joinRunOut adds a holder to the run-out of its session.
func (m *Machine) joinRunOut(c *candidate, next change) {
	session := c.entry.Session
	r := m.runOuts[session]
	if r == nil {
		r = &runOut{since: m.now, handle: c.entry.Handle, realm: c.key.Realm}
		m.runOuts[session] = r
		if len(longCallsOf(c.entry.Handle, noTime)) == 0 { // otherwise the next tick decides, when the other elections have joined
			r.pause = minPause
		}
	}
	add(&r.elections, c.key)
	if c.runOut.since.IsZero() {
		c.runOut.since = m.now
	}
	c.runOut.limit = c.finishWithin()
	c.runOut.insists = next.cause != standing.Failback
	c.runOut.endsStreams = c.runOut.insists && !m.isLeaving(session)
	r.finishWithin = max(r.finishWithin, c.finishWithin())
	if o := c.switchover; o != nil {
		c.runOut.limit = o.limit
		c.runOut.insists = o.force
		c.runOut.endsStreams = true
	}
	c.runOut.urgency = m.urgencyOf(c, next)
	r.setUrgency(max(r.urgency, c.runOut.urgency))
}

func (m *Machine) urgencyOf(c *candidate, next change) urgency {
	switch {
	case m.isLeaving(c.entry.Session), c.switchover != nil && c.switchover.force:
		return hurried
	case next.cause == standing.Failback:
		return optional
	}
	return necessary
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
	}
}

// runOutOf returns the run-out that a holder is in, or nil.
func (m *Machine) runOutOf(c *candidate) *runOut {
	if c.runOut.since.IsZero() {
		return nil
	}
	return m.runOuts[c.entry.Session]
}

// awaitsLongCalls reports whether a holder serves on because of its session's own long calls.
func (m *Machine) awaitsLongCalls(c *candidate) bool {
	r := m.runOutOf(c)
	return r != nil && r.pause == 0
}

// hasRunOut reports whether long calls allow a handover to stop the job and to pause the calls.
func (m *Machine) hasRunOut(c *candidate, next change) bool {
	r := m.runOutOf(c)
	switch {
	case r == nil:
		return true
	case r.pause == 0:
		m.pollAfter(c, recheck)
		if !m.waitsFor(c, next.to) && !m.isBlockedByPartner(c) {
			return false
		}
		r.pause = minPause
	case next.regroups && !r.isLast() && m.awaitsPartnerRunOut(c):
		m.pollAfter(c, recheck)
		r.begun = false
		return false
	}
	r.begun = true
	return true
}

// limitPause resumes the run-out if a holder's open calls have not ended within the limit of the pause.
func (m *Machine) limitPause(c *candidate) {
	r := m.runOutOf(c)
	if r == nil || r.pause == 0 || (c.switchover != nil && c.switchover.handedOver) {
		return
	}
	limit := min(r.pause, c.runOut.limit)
	if r.isLast() {
		limit = c.runOut.limit
	}
	// At the end of the full time, a handover that insists goes on, and a switchover fails in its last pause.
	endsOtherwise := limit == c.runOut.limit && (c.runOut.insists || (c.switchover != nil && r.isLast()))
	if endsOtherwise || m.now.Sub(c.phaseSince) < limit || m.workOfSession(c).Done() {
		return
	}
	r.giveUp(m.now)
	m.wakeRunOut(r, c.entry.Session)
}

func (m *Machine) wakeRunOut(r *runOut, session wamp.ID) {
	for _, key := range sortedKeys(r.elections) {
		m.wakeSession(key, session)
	}
}

// advanceRunOuts decides for each session whether a pause may begin.
func (m *Machine) advanceRunOuts() {
	for _, session := range slices.Sorted(maps.Keys(m.runOuts)) {
		r := m.runOuts[session]
		highest := optional
		for key := range r.elections {
			highest = max(highest, m.elections[key].seats[session].runOut.urgency)
		}
		r.setUrgency(highest)
		before := r.pause
		r.plan(m.now, m.oldestAwaited(r, session))
		if (before == 0) != (r.pause == 0) {
			m.wakeRunOut(r, session)
		}
	}
}

// oldestAwaited returns the calls of the procedure with the oldest long call that the handovers of a session wait for.
func (m *Machine) oldestAwaited(r *runOut, session wamp.ID) (oldest openCalls) {
	holders := map[Key]*candidate{}
	calls := map[Key]openCalls{}
	endless := map[Key]procedureSet{} // by election
	long := longCallsOf(r.handle, m.now.Add(-r.finishWithin))
	for _, call := range long {
		procedure := Key{Realm: r.realm, Match: call.Match, URI: call.URI}
		c, known := holders[procedure]
		if !known {
			c = m.pausingHolder(procedure, session)
			holders[procedure] = c
		}
		if c == nil {
			continue
		}
		if _, known := endless[c.key]; !known {
			endless[c.key] = c.endlessProcedures(m.now, long)
		}
		if c.isGivenUp(m.now, call, endless[c.key]) {
			continue
		}
		m.noteAwaited(r, c, call)
		open := calls[procedure]
		open.add(call, m.now.Sub(r.since))
		calls[procedure] = open
		if oldest.first.ID == 0 || open.first.ID <= oldest.first.ID {
			oldest = open
		}
	}
	return oldest
}

// pausingHolder returns the holder in a run-out whose pause would stop the calls of a procedure, or nil.
func (m *Machine) pausingHolder(procedure Key, session wamp.ID) *candidate {
	key := m.electionHeldBy(session, procedure)
	_, joined := m.runOuts[session].elections[key]
	if !joined || m.list(procedure).Open() {
		return nil
	}
	return m.lookUp(key, session)
}

// noteAwaited handles a call without which a handover does not go on.
func (m *Machine) noteAwaited(r *runOut, c *candidate, call contract.LongCall) {
	waited := m.now.Sub(c.runOut.since)
	switch {
	case c.switchover != nil && c.runOut.outlasts(m.now, call, c.runOut.limit):
		c.runOut.stuck = c.runOut.stuck || call.Age >= min(waited, maxLateCall)
	case r.urgency == optional && !r.logged && waited >= c.runOut.limit:
		r.logged = true
		m.logger.Warn("a failback has waited for long calls for more than failover.finishWithin", "session", c.entry.Session)
	}
}

// longCallsOf returns the long calls of all procedures of a session, except those that ended for their callers before a time.
func longCallsOf(handle registry.CalleeHandle, ended time.Time) []contract.LongCall {
	callee, ok := handle.(contract.ServiceCallee)
	if !ok {
		return nil
	}
	return callee.UnfinishedOf(func(wamp.Match, string) bool { return true }, ended).Long
}

// endStreams ends the streams that outlast the handover of a holder. It comes last, so that a caller that opens its stream
// again reaches the next tenure.
func (m *Machine) endStreams(c *candidate) {
	callee, ok := c.entry.Handle.(contract.StreamingCallee)
	if !ok || c.runOut.since.IsZero() {
		return
	}
	var streams []wamp.ID
	long := m.openWorkOf(c).Long
	endless := c.endlessProcedures(m.now, long)
	for _, call := range long {
		if endless.hasStream(call) {
			streams = append(streams, call.ID)
		}
	}
	if len(streams) == 0 {
		return
	}
	m.logger.Info("ending streams that outlast failover.finishWithin",
		"procedure", c.key.URI, "realm", c.key.Realm, "session", c.entry.Session, "streams", len(streams))
	m.Out.Callbacks = append(m.Out.Callbacks, func() { callee.EndStreams(streams, streamEndedReason) })
}

// endStreamsOfEjected ends the streams of an exclusive holder that has failed. No standby may begin beside them, so a stream that
// hangs would keep all calls waiting for finishWithin. A callee that cannot be interrupted is still waited for.
func (m *Machine) endStreamsOfEjected(c *candidate) {
	callee, ok := c.entry.Handle.(contract.StreamingCallee)
	if !ok || !c.list.Exclusive {
		return
	}
	var streams []wamp.ID
	for _, call := range m.openWorkOf(c).Long {
		if call.Stream {
			streams = append(streams, call.ID)
		}
	}
	if len(streams) > 0 {
		m.Out.Callbacks = append(m.Out.Callbacks, func() { callee.EndStreams(streams, ejectedReason) })
	}
}
