package departure

import (
	"time"

	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// registration tracks how long one registration's invocations take while its session is being drained.
type registration struct {
	paused    bool
	firstSeen map[wamp.ID]time.Time // when each open invocation was first seen
	oldestAge time.Duration         // the age of the oldest open invocation
	// openCallsTooLong is true if the open invocations have run for so long that a new call would probably not finish before
	// the router's drain ends.
	openCallsTooLong bool
	// recentCallsTooLong is true if the last two finished calls suggest that a new call would miss the drain deadline.
	recentCallsTooLong bool
	// recentCallsShort is true if the last two finished calls took less than longInvocationAge.
	recentCallsShort bool
	streams          int // how many open invocations have had a progressive result

	// since is when the router began to time the registration's invocations. Only invocations that began later predict the
	// duration of new calls.
	since time.Time
	// endedBaseline is the number of invocations that had ended or were open when timing began. It is subtracted to count
	// only the invocations that began later.
	endedBaseline uint32
	longest       time.Duration // the duration of the longest finished invocation that began after r.since
}

// begin restarts the timing of the registration's invocations, so that only those that begin after now are measured.
func (r *registration) begin(w Workload, now time.Time) {
	r.since, r.endedBaseline, r.longest, r.openCallsTooLong = now, w.Ended+uint32(len(w.Open)), 0, false
}

// observe updates the ages of the open invocations from w, and estimates whether new calls would take too long. last is the
// time by which the invocations should have ended.
func (r *registration) observe(w Workload, now, last time.Time) {
	ended := r.firstSeen
	r.firstSeen, r.oldestAge = make(map[wamp.ID]time.Time, len(w.Open)), 0
	var long, longSince, before int
	var newest time.Time
	for _, invocation := range w.Open {
		at, ok := ended[invocation]
		if delete(ended, invocation); !ok {
			at = now
		}
		r.firstSeen[invocation], r.oldestAge = at, max(r.oldestAge, now.Sub(at))
		if at.After(newest) {
			newest = at
		}
		if now.Sub(at) >= longInvocationAge {
			long++
		}
		if !at.After(r.since) {
			before++
		} else if now.Sub(at) >= longInvocationAge {
			longSince++
		}
	}
	for _, at := range ended {
		if at.After(r.since) {
			r.longest = max(r.longest, now.Sub(at))
		}
	}
	// New calls were stopped because the open invocations are slow. But these may be outliers that take far longer than the
	// finished ones, and they keep the session open anyway. So accept calls again if they can finish in time.
	if r.openCallsTooLong && r.longest > 0 && now.Sub(newest) >= 2*r.longest && now.Add(2*r.longest).Before(last) {
		r.begin(w, now)
		return
	}
	endedSince := int(int32(w.Ended-r.endedBaseline)) + before
	r.openCallsTooLong = long > 0 && (r.openCallsTooLong || long == w.Limit || longSince > endedSince)
}
