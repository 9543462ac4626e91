package longcalls

import (
	"maps"
	"slices"
	"time"
)

// This file decides which procedures of a session get no new calls while its long calls run out.
//
// Pausing a procedure always ends its calls, but its callers wait. So the session serves on while a few calls from before the
// handover are open. It does so for up to twice finishWithin if the procedure also answers quickly, unless a gap is trailed:
// see Gap. A crowd of slow calls leaves no gap, though an outlier among them may end first. Then the procedures with
// the longest calls are paused, a quick one when a long call has just ended. The others follow later, so that their callers wait less.
//
// A hurried handover is followed by a kill, so it pauses at once each procedure whose next call would end too late. A failback
// gains too little to fail calls for, so it pauses only procedures whose callers can afford that.

const (
	// MaxFullPause is the age of a call from which on all procedures are no longer paused for it.
	MaxFullPause = 3 * time.Second
	// crowd is how many long calls of one procedure show that its calls leave no gap. Two also overlap by chance.
	crowd = 3
	// outlierFactor is how many times longer than the last calls of its procedure an outlier is.
	outlierFactor = 3
	// gapPatience is how long a handover hopes for a gap, as a multiple of the time that open calls get.
	gapPatience = 2
)

// Situation describes the handovers of a session.
type Situation struct {
	// Waited is the age of the run-out, and Limit the time that open calls get.
	Waited, Limit time.Duration
	// Hurried reports that the session is leaving, or that a switchover has force. Optional reports that all are failbacks.
	Hurried, Optional bool
	// AwaitsJob reports that a job is slow to stop, which paused calls would have to wait for too.
	AwaitsJob bool
	Gap       Gap
}

// OpenCalls sums up the calls of one procedure that keep a handover from pausing all calls.
type OpenCalls struct {
	count  int
	Oldest Call
	// open reports streams that have never been seen to finish.
	open bool
}

// longest returns the longest time that a recent call has taken.
func (l *OpenCalls) longest() time.Duration { return max(l.Oldest.Age, l.Oldest.History.Longer) }

// isAffordable reports whether a call can wait for the open ones and still end within its timeout, or fails anyway.
func (l *OpenCalls) isAffordable(s Situation) bool {
	h := l.Oldest.History
	fits := (h.ShortestTimeout == 0 || 2*l.longest() <= h.ShortestTimeout) && l.longest() <= s.Limit && !h.Quick() && !l.open
	return fits || (s.Gap.Trailed && !l.open) || l.longest() <= AffordablePause || (h.Unanswered && !l.Oldest.Overtaken)
}

// hasOutlier reports whether a call from before the run-out is far longer than the later calls of its procedure.
func (l *OpenCalls) hasOutlier(s Situation) bool {
	call := l.Oldest
	return call.Age >= s.Waited && call.Overtaken && (call.History.Quick() || call.Age >= outlierFactor*call.History.Longer)
}

// expectsGap reports whether serving on is likely to end the calls. pausing reports that the time for pauses has come.
func (l *OpenCalls) expectsGap(s Situation, pausing bool) bool {
	quick := l.Oldest.History.Quick()
	patient := !s.Hurried && s.Waited < gapPatience*s.Limit && (l.open || (quick && !s.Gap.Trailed))
	return patient || ((l.Oldest.Age >= s.Waited || (quick && !pausing)) && (l.open || l.count < crowd))
}

// ByProcedure groups open calls by their procedure. waited is how long the handover has been due. A call that began within
// that time is left out while it is younger than QuickCall, unless the last calls of its procedure were slow.
func ByProcedure(calls []Call, waited time.Duration) map[Procedure]*OpenCalls {
	all := map[Procedure]*OpenCalls{}
	for _, call := range calls {
		if call.Age < min(QuickCall, waited) && !call.History.Slow() {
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
		l.open = l.open || (call.Streamed && !call.History.FinishesStreams)
	}
	return all
}

// Pauses has the paused procedures of a session. The value is true for those that stay paused until the handover is over.
type Pauses map[Procedure]bool

// Plan updates the pauses, and reports whether the session serves on in the hope of a gap.
func (p Pauses) Plan(open map[Procedure]*OpenCalls, s Situation) (servesOn bool) {
	var longest time.Duration
	servesOn = s.Gap.Overdue && len(open) > 0 && (s.Optional || s.Waited < gapPatience*s.Limit)
	pausing := s.Gap.Procedure != nil || slices.Contains(slices.Collect(maps.Values(p)), false)
	for procedure, l := range open {
		longest = max(longest, l.longest())
		if s.Hurried && !l.Oldest.History.Quick() && !s.Gap.Trailed && !l.open && l.longest() >= s.Limit/2 {
			p[procedure] = true
		}
		_, paused := p[procedure]
		outlasts := min(l.Oldest.Age, s.Waited) >= s.Limit
		spared := outlasts || l.hasOutlier(s) || (s.Optional && !l.isAffordable(s))
		servesOn = servesOn || spared || (!paused && l.expectsGap(s, pausing))
	}
	if servesOn || s.AwaitsJob {
		for procedure, stays := range p {
			if !stays || !s.Hurried {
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
