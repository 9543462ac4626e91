package longcalls

import (
	"maps"
	"slices"
	"time"
)

// This file decides which procedures of a session get no new calls while a handover waits for its long calls to end.
//
// Pausing a procedure (holding back its new calls) lets its open calls run out, but makes its callers wait. So nothing is
// paused while only a few calls from before the handover are open. A procedure that also answers some calls quickly keeps
// serving for up to twice finishWithin, unless its long calls are likely to end soon (Gap.Trailed); it is paused just after
// a long call has ended. A procedure with many overlapping slow calls never becomes idle, so it must be paused, though an
// unusually long call may end first. The procedures with the longest calls are paused first, and the others later, so that
// their callers wait less.
//
// An urgent handover ends with the old instance being killed, so a procedure is paused at once if a new call would not
// finish before that. A failback is optional and must not fail calls, so it pauses only procedures whose callers can wait
// without timing out.

const (
	// MaxFullPause limits how long a handover holds back all new calls of a session for the sake of one open call: until
	// that call has reached this age.
	MaxFullPause = 3 * time.Second
	// continuousLoadCalls is the number of concurrent long calls which shows that a procedure will not become idle by
	// itself. Two calls can overlap by chance.
	continuousLoadCalls = 3
	// outlierFactor is how many times longer than its procedure's last calls a call must take to be considered an outlier.
	outlierFactor = 3
	// idleWaitFactor is how long a handover waits for a moment without long calls, as a multiple of its timeout for
	// finishing a call. After that, it also pauses the procedures that answer quickly.
	idleWaitFactor = 2
)

// HandoverState holds the timing and urgency of a session's pending handovers, as input for Pauses.Plan.
type HandoverState struct {
	// Waited is how long the handover has waited for long calls. Limit is its timeout for finishing a call.
	Waited, Limit time.Duration
	// Urgent is true if the session is about to stop, or a switchover is forced. Optional is true if all handovers are
	// failbacks.
	Urgent, Optional bool
	// Hurries is true if a procedure is paused as soon as its long calls keep arriving, as for the new term after a split.
	Hurries bool
	// AwaitsJob is true if the session's background job is slow to stop. The handover needs it to stop, so calls that were
	// held back now would have to wait for the job too.
	AwaitsJob bool
	Gap       Gap
}

// awaitsGap reports whether the handover still waits for a moment without long calls, instead of pausing quick procedures.
func (s HandoverState) awaitsGap() bool { return !s.Hurries && s.Waited < idleWaitFactor*s.Limit }

// OpenCalls summarizes the long calls of one procedure that a handover is waiting for.
type OpenCalls struct {
	// late is how many of the count calls began after the handover became due.
	count, late int
	Oldest      Call
	// mayBeEndless is true if one of the calls may be an endless stream.
	mayBeEndless bool
}

// longest estimates how long a call of the procedure takes. It returns the maximum of the oldest open call's age and the
// durations of the last two ended calls.
func (c *OpenCalls) longest() time.Duration { return max(c.Oldest.Age, c.Oldest.History.Longer) }

// canPauseSafely reports whether pausing the procedure fails no extra calls: a new call can wait for the open calls and still
// end within its timeout, or would fail anyway.
func (c *OpenCalls) canPauseSafely(s HandoverState) bool {
	h := c.Oldest.History
	fits := (h.ShortestTimeout == 0 || 2*c.longest() <= h.ShortestTimeout) && c.longest() <= s.Limit && !h.Quick() && !c.mayBeEndless
	return fits || (s.Gap.Trailed && !c.mayBeEndless) || c.longest() <= MaxSafePause || (h.Unanswered && !c.Oldest.Overtaken)
}

// hasOutlier reports whether the oldest call began before the handover, and takes far longer than later calls of its
// procedure.
func (c *OpenCalls) hasOutlier(s HandoverState) bool {
	call := c.Oldest
	return call.Age >= s.Waited && call.Overtaken && (call.History.Quick() || call.Age >= outlierFactor*call.History.Longer)
}

// keepsArriving reports whether new long calls begin before the earlier ones have ended. It is false while a possibly endless
// stream from before the handover is open, since no pause would end that stream.
func (c *OpenCalls) keepsArriving() bool {
	if c.mayBeEndless && c.late < c.count {
		return false
	}
	return c.count > 1 && (c.late > 0 || c.Oldest.History.Slow())
}

// awaitsEndlessStream reports whether the handover can afford to wait for a possibly endless stream, which no pause would end.
func (c *OpenCalls) awaitsEndlessStream(s HandoverState) bool {
	return c.mayBeEndless && !s.Urgent && s.awaitsGap()
}

// mayFinishWithoutPause reports whether the procedure is likely to run out of long calls without being paused. pausing is true if the
// handover or the dealer has begun to pause procedures.
func (c *OpenCalls) mayFinishWithoutPause(s HandoverState, pausing bool) bool {
	quick := c.Oldest.History.Quick()
	canWait := !s.Urgent && s.awaitsGap() && quick && !s.Gap.Trailed
	return canWait || ((c.Oldest.Age >= s.Waited || (quick && !pausing)) && (c.mayBeEndless || c.count < continuousLoadCalls))
}

// ByProcedure groups a session's open calls by their procedure. waited is how long the session's handover has been pending.
// It omits calls that are likely to be quick: those younger than both waited and MaxQuickDuration, unless the last calls of
// their procedure were slow.
func ByProcedure(calls []Call, waited time.Duration) map[Procedure]*OpenCalls {
	all := map[Procedure]*OpenCalls{}
	for _, call := range calls {
		if call.Age < min(MaxQuickDuration, waited) && !call.History.Slow() {
			continue
		}
		l := all[call.Procedure]
		if l == nil {
			l = &OpenCalls{Oldest: call}
			all[call.Procedure] = l
		}
		if call.Age > l.Oldest.Age {
			l.Oldest = call
		}
		l.count++
		if call.Age < waited {
			l.late++
		}
		l.mayBeEndless = l.mayBeEndless || call.mayBeEndless()
	}
	return all
}

// Pauses is the set of a session's paused procedures. The value is true if the procedure stays paused until the handover is
// over.
type Pauses map[Procedure]bool

// Plan updates p, the procedures whose new calls are held back so that a handover can proceed. servesOn is true if the
// session should instead keep serving, and wait for a moment at which it has no long calls.
func (p Pauses) Plan(open map[Procedure]*OpenCalls, s HandoverState) (servesOn bool) {
	var longest time.Duration
	servesOn = s.Gap.Overdue && len(open) > 0 && (s.Optional || s.awaitsGap())
	pausing := s.Gap.Procedure != nil || slices.Contains(slices.Collect(maps.Values(p)), false)
	for procedure, l := range open {
		longest = max(longest, l.longest())
		if s.Urgent && !l.Oldest.History.Quick() && !s.Gap.Trailed && !l.mayBeEndless && l.longest() >= s.Limit/2 {
			p[procedure] = true
		}
		if s.Hurries && l.keepsArriving() {
			continue // do not serve on for this procedure
		}
		_, paused := p[procedure]
		outlasts := min(l.Oldest.Age, s.Waited) >= s.Limit
		spared := outlasts || l.hasOutlier(s) || l.awaitsEndlessStream(s) || (s.Optional && !l.canPauseSafely(s))
		servesOn = servesOn || spared || (!paused && l.mayFinishWithoutPause(s, pausing))
	}
	if servesOn || s.AwaitsJob {
		for procedure, stays := range p {
			if !stays || !s.Urgent {
				delete(p, procedure)
			}
		}
		return servesOn
	}
	for procedure, l := range open {
		if !p[procedure] && l.longest() >= longest/2 {
			p[procedure] = false
		}
	}
	return false
}
