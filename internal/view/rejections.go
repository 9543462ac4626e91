package view

import (
	"fmt"
	"strings"
	"time"
)

const (
	// leastSurplus is by how many calls the rejected ones must outnumber the others to be a problem.
	leastSurplus = 10
	// maxSurplus bounds that lead, so that a callee which works again is soon no problem any more.
	maxSurplus = 2 * leastSurplus
	// lastingRun is how long a run must last to be a problem although most of the callee's recent calls were good. A shorter
	// one is probably the burst of one caller.
	lastingRun = 10 * time.Second
	// RejectionsCountFor is how long rejections count without a further one.
	RejectionsCountFor = 5 * time.Minute
)

// IsRejection reports whether a callee that answers with an error rejects the call. A rejection is an error of the
// protocol, such as wamp.error.invalid_argument. The caller may be at fault, so one such call has not failed. The errors
// that are left out have causes of their own.
func IsRejection(errorURI string) bool {
	name, ofProtocol := strings.CutPrefix(errorURI, "wamp.error.")
	switch name {
	case "runtime_error", "canceled", "timeout", "unavailable", "no_available_callee":
		return false
	}
	return ofProtocol
}

// RecentCount counts the calls of the current minute and the one before it. The zero value is empty.
type RecentCount struct {
	// until is the end of the current minute.
	until             time.Duration
	current, previous uint32
}

// Add counts a call. now is the reading of a monotonic clock.
func (c *RecentCount) Add(now time.Duration) {
	switch {
	case c.current == 0 || now >= c.until+time.Minute:
		*c = RecentCount{until: now + time.Minute}
	case now >= c.until:
		*c = RecentCount{until: c.until + time.Minute, previous: c.current}
	}
	c.current++
}

// Calls returns the count at the time of the last call.
func (c *RecentCount) Calls() uint64 { return uint64(c.current) + uint64(c.previous) }

// Rejections is a run of the calls of one procedure at one callee, most of which the callee has rejected. The run ends
// when the other calls have caught up. The zero value is empty.
type Rejections struct {
	// Error is the URI of the last rejection.
	Error       string
	First, Last time.Time
	count       uint64
	// before and calls are the callee's numbers of ended calls before the first rejection and with the last one.
	before, calls uint64
	// recentBefore is how many of the calls in before were recent at the first rejection.
	recentBefore uint64
	// surplus is the lead of the rejected calls at the last rejection.
	surplus uint64
}

// Add adds a rejection. calls is the number of all calls that have ended at the callee, and recent that of its
// RecentCount. Both include this call.
func (r *Rejections) Add(errorURI string, calls, recent uint64, now time.Time) {
	surplus := r.surplusAt(calls-1, now)
	if surplus == 0 {
		*r = Rejections{First: now, before: calls - 1, recentBefore: max(recent, 1) - 1}
	}
	r.Error = errorURI
	r.Last = now
	r.count++
	r.calls = calls
	r.surplus = min(surplus+1, maxSurplus)
}

func (r *Rejections) surplusAt(calls uint64, now time.Time) uint64 {
	if now.Sub(r.Last) > RejectionsCountFor {
		return 0
	}
	return r.surplus - min(r.surplus, calls-r.calls)
}

// IsOver reports whether the run has ended, given the current number of calls at the callee.
func (r *Rejections) IsOver(calls uint64, now time.Time) bool { return r.surplusAt(calls, now) == 0 }

// JudgeRejections returns the problem of a callee that keeps rejecting most calls, if it does.
func JudgeRejections(subject Subject, instance string, r *Rejections, calls uint64, now time.Time) []Problem {
	if r.surplusAt(calls, now) < leastSurplus {
		return nil
	}
	mostlyGood := 2*r.count <= r.recentBefore+calls-r.before
	if mostlyGood && r.Last.Sub(r.First) < lastingRun {
		return nil
	}
	return []Problem{{
		Reason: CallsFail, Subject: subject, Summary: "calls fail", Cause: r.Error, Since: r.First, Last: r.Last,
		Text: fmt.Sprintf("%s has answered %d of its last %d calls with an error of the protocol, last with %s. "+
			"Check that callers and callee agree on arguments and results.", instance, r.count, calls-r.before, r.Error),
	}}
}
