package view

import (
	"fmt"
	"strings"
	"time"
)

const (
	// minRejectionMargin is the margin by which a callee's rejected calls must outnumber its other calls before a problem is
	// reported.
	minRejectionMargin = 10
	// maxRejectionMargin caps the margin of rejected calls over other calls, so that the problem clears soon after the callee
	// recovers.
	maxRejectionMargin = 2 * minRejectionMargin
	// minStreakDuration is how long a streak of rejections must last to be reported if most of the callee's recent calls succeeded.
	// A shorter streak is probably one caller's burst.
	minStreakDuration = 10 * time.Second
	// RejectionStreakTimeout is the time after the last rejected call at which a streak of rejections expires.
	RejectionStreakTimeout = 5 * time.Minute
)

// IsRejection reports whether a callee's error is a standard WAMP error such as wamp.error.invalid_argument. The caller may
// be at fault, so a single rejection is not treated as a failed call. Errors with their own Cause, such as
// wamp.error.timeout, are not rejections.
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
	// minuteEnd is the end of the current minute.
	minuteEnd         time.Duration
	current, previous uint32
}

// Add counts a call. now is the reading of a monotonic clock.
func (c *RecentCount) Add(now time.Duration) {
	switch {
	case c.current == 0 || now >= c.minuteEnd+time.Minute:
		*c = RecentCount{minuteEnd: now + time.Minute}
	case now >= c.minuteEnd:
		*c = RecentCount{minuteEnd: c.minuteEnd + time.Minute, previous: c.current}
	}
	c.current++
}

// Calls returns the number of calls in the current and the previous minute, as of the last Add.
func (c *RecentCount) Calls() uint64 { return uint64(c.current) + uint64(c.previous) }

// RejectionStreak detects that one callee keeps answering a procedure's calls with standard WAMP errors such as
// wamp.error.invalid_argument. Each such rejection raises a counter by one, up to a cap, and each other call lowers it by
// one. The streak ends when the counter reaches zero, or RejectionStreakTimeout after the last rejection. The zero value is
// empty.
type RejectionStreak struct {
	// Error is the error URI of the last rejected call.
	Error       string
	First, Last time.Time
	count       uint64
	// totalBeforeStreak is how many calls the callee had ended before the first rejection. totalAtLastRejection is how many
	// it had ended up to and including the last rejection.
	totalBeforeStreak, totalAtLastRejection uint64
	// recentCallsBeforeStreak is how many calls the callee had ended in the one to two minutes before the first rejection.
	recentCallsBeforeStreak uint64
	// margin is by how many the rejected calls outnumbered the other calls at the last rejection, at most
	// maxRejectionMargin.
	margin uint64
}

// Add records a rejected call. The argument calls is the callee's total of ended calls, and recent is their number in the
// current and the previous minute. Both include this call.
func (r *RejectionStreak) Add(errorURI string, calls, recent uint64, now time.Time) {
	surplus := r.marginAt(calls-1, now)
	if surplus == 0 {
		*r = RejectionStreak{First: now, totalBeforeStreak: calls - 1, recentCallsBeforeStreak: max(recent, 1) - 1}
	}
	r.Error = errorURI
	r.Last = now
	r.count++
	r.totalAtLastRejection = calls
	r.margin = min(surplus+1, maxRejectionMargin)
}

func (r *RejectionStreak) marginAt(calls uint64, now time.Time) uint64 {
	if now.Sub(r.Last) > RejectionStreakTimeout {
		return 0
	}
	return r.margin - min(r.margin, calls-r.totalAtLastRejection)
}

// IsOver reports whether the streak of rejections has ended. calls is the callee's current total of ended calls.
func (r *RejectionStreak) IsOver(calls uint64, now time.Time) bool {
	return r.marginAt(calls, now) == 0
}

// EvaluateRejections returns a problem if a callee keeps rejecting most of its calls.
func EvaluateRejections(subject Subject, instance string, r *RejectionStreak, calls uint64, now time.Time) []Problem {
	if r.marginAt(calls, now) < minRejectionMargin {
		return nil
	}
	mostlyGood := 2*r.count <= r.recentCallsBeforeStreak+calls-r.totalBeforeStreak
	if mostlyGood && r.Last.Sub(r.First) < minStreakDuration {
		return nil
	}
	return []Problem{{
		Reason: CallsFail, Subject: subject, Summary: "calls fail", Cause: r.Error, Since: r.First, Last: r.Last,
		Text: fmt.Sprintf("%s has answered %d of its last %d calls with an error of the protocol, last with %s. "+
			"Check that callers and callee agree on arguments and results.", instance, r.count, calls-r.totalBeforeStreak, r.Error),
	}}
}
