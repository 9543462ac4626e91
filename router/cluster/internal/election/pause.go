package election

import (
	"maps"
	"slices"
	"time"

	"github.com/wamp-operator/wamp-operator/router/internal/base/contract"
)

// This file decides which procedures of a session get no new calls while its long calls run out.
//
// Pausing a procedure always ends its calls, but its callers wait. So the session serves on while a few calls from before the
// handover are open. It does so for up to twice finishWithin if the procedure also answers quickly, unless a gap is trailed:
// see contract.Gap. A crowd of slow calls leaves no gap, though an outlier among them may end first. Then the procedures with
// the longest calls are paused, a quick one when a long call has just ended. The others follow later, so that their callers wait less.
//
// A hurried handover is followed by a kill, so it pauses at once each procedure whose next call would end too late. A failback
// gains too little to fail calls for, so it pauses only procedures whose callers can afford that.

const (
	// maxPause is the age of a call from which on all procedures are no longer paused for it.
	maxPause = 3 * time.Second
	// crowd is how many long calls of one procedure show that its calls leave no gap. Two also overlap by chance.
	crowd = 3
)

// situation describes the handovers of a session.
type situation struct {
	// waited is the age of the run-out, and limit the time that open calls get.
	waited, limit time.Duration
	// hurried reports that the session is leaving, or that a switchover has force. optional reports that all are failbacks.
	hurried, optional bool
	// awaitsJob reports that a job is slow to stop, which paused calls would have to wait for too.
	awaitsJob bool
	gap       contract.Gap
}

// longCalls sums up the calls of one procedure that keep a handover from pausing all calls.
type longCalls struct {
	count  int
	oldest contract.LongCall
	// open reports streams that have never been seen to finish.
	open bool
}

// longest returns the longest time that a recent call has taken.
func (l *longCalls) longest() time.Duration { return max(l.oldest.Age, l.oldest.History.Longer) }

// isAffordable reports whether a call can wait for the open ones and still end within its timeout, or fails anyway.
func (l *longCalls) isAffordable(s situation) bool {
	h := l.oldest.History
	fits := (h.ShortestTimeout == 0 || 2*l.longest() <= h.ShortestTimeout) && l.longest() <= s.limit && !h.Quick() && !l.open
	return fits || (s.gap.Trailed && !l.open) || l.longest() <= contract.AffordablePause || (h.Unanswered && !l.oldest.Overtaken)
}

// hasOutlier reports whether a call from before the run-out is far longer than the later calls of its procedure.
func (l *longCalls) hasOutlier(s situation) bool {
	call := l.oldest
	return call.Age >= s.waited && call.Overtaken && (call.History.Quick() || call.Age >= 3*call.History.Longer)
}

// expectsGap reports whether serving on is likely to end the calls. pausing reports that the time for pauses has come.
func (l *longCalls) expectsGap(s situation, pausing bool) bool {
	quick := l.oldest.History.Quick()
	patient := !s.hurried && s.waited < 2*s.limit && (l.open || (quick && !s.gap.Trailed))
	return patient || ((l.oldest.Age >= s.waited || (quick && !pausing)) && (l.open || l.count < crowd))
}

// byProcedure sums up calls. It leaves out those that began in the run-out and may yet be quick.
func byProcedure(calls []contract.LongCall, waited time.Duration) map[contract.Procedure]*longCalls {
	all := map[contract.Procedure]*longCalls{}
	for _, call := range calls {
		if call.Age < min(contract.QuickCall, waited) && !call.History.Slow() {
			continue
		}
		l := all[call.Procedure]
		if l == nil {
			l = &longCalls{oldest: call}
			all[call.Procedure] = l
		}
		if call.Age > l.oldest.Age {
			l.oldest = call
		}
		l.count++
		l.open = l.open || (call.Streamed && !call.History.FinishesStreams)
	}
	return all
}

// pauses has the paused procedures of a session. The value is true for those that stay paused until the handover is over.
type pauses map[contract.Procedure]bool

// plan updates the pauses, and reports whether the session serves on in the hope of a gap.
func (p pauses) plan(open map[contract.Procedure]*longCalls, s situation) (servesOn bool) {
	var longest time.Duration
	servesOn = s.gap.Overdue && len(open) > 0 && (s.optional || s.waited < 2*s.limit)
	pausing := s.gap.Procedure != nil || slices.Contains(slices.Collect(maps.Values(p)), false)
	for procedure, l := range open {
		longest = max(longest, l.longest())
		if s.hurried && !l.oldest.History.Quick() && !s.gap.Trailed && !l.open && l.longest() >= s.limit/2 {
			p[procedure] = true
		}
		_, paused := p[procedure]
		outlasts := min(l.oldest.Age, s.waited) >= s.limit
		spared := outlasts || l.hasOutlier(s) || (s.optional && !l.isAffordable(s))
		servesOn = servesOn || spared || (!paused && l.expectsGap(s, pausing))
	}
	if servesOn || s.awaitsJob {
		for procedure, stays := range p {
			if !stays || !s.hurried {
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
