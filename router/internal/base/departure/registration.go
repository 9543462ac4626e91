package departure

import (
	"time"

	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// registration is what a departure knows about the invocations of one registration.
type registration struct {
	paused bool
	seen   map[wamp.ID]time.Time // when each open invocation was first seen
	oldest time.Duration         // of the open ones
	// slow means that further calls would probably be long too, and outlast the deadline.
	slow bool
	// late means the same, judged by its last calls that have ended.
	late bool
	// short means that its last calls were not long.
	short   bool
	streams int // see Workload

	// Only invocations that began after since show what further calls would take.
	since       time.Time
	endedBefore uint32        // Workload.Ended when all earlier ones have ended
	longest     time.Duration // of those that have ended
}

// begin starts to judge the invocations that begin from now on.
func (r *registration) begin(w Workload, now time.Time) {
	r.since, r.endedBefore, r.longest, r.slow = now, w.Ended+uint32(len(w.Open)), 0, false
}

// observe updates the registration. last is when its invocations should have ended.
func (r *registration) observe(w Workload, now, last time.Time) {
	ended := r.seen
	r.seen, r.oldest = make(map[wamp.ID]time.Time, len(w.Open)), 0
	var long, longSince, before int
	var newest time.Time
	for _, invocation := range w.Open {
		at, ok := ended[invocation]
		if delete(ended, invocation); !ok {
			at = now
		}
		r.seen[invocation], r.oldest = at, max(r.oldest, now.Sub(at))
		if at.After(newest) {
			newest = at
		}
		if now.Sub(at) >= blockingAge {
			long++
		}
		if !at.After(r.since) {
			before++
		} else if now.Sub(at) >= blockingAge {
			longSince++
		}
	}
	for _, at := range ended {
		if at.After(r.since) {
			r.longest = max(r.longest, now.Sub(at))
		}
	}
	// The open invocations may be exceptions that take far longer than the others did. They keep the
	// session here anyway, so it serves on if there is time.
	if r.slow && r.longest > 0 && now.Sub(newest) >= 2*r.longest && now.Add(2*r.longest).Before(last) {
		r.begin(w, now)
		return
	}
	endedSince := int(int32(w.Ended-r.endedBefore)) + before
	r.slow = long > 0 && (r.slow || long == w.Limit || longSince > endedSince)
}
