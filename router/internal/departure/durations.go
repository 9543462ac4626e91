package departure

import (
	"cmp"
	"time"
)

// Durations holds the durations of a registration's last two calls, newest first. It is zero before the first call.
type Durations [2]time.Duration

// Add records the duration of a call. The very first call fills both elements.
func (d *Durations) Add(took time.Duration) {
	d[1] = cmp.Or(d[0], took)
	d[0] = took
}

// likelyExceed reports whether a registration's next call would probably take longer than the remaining time, left. That is
// assumed if one of its last two calls took longer than left. Since a single slow call proves little, each of the two must
// also have taken longer than FinalAttemptLead.
func (d *Durations) likelyExceed(left time.Duration) bool {
	return min(d[0], d[1]) > FinalAttemptLead && max(d[0], d[1]) > left
}

// areShort reports whether a registration's last two calls each took less than longInvocationAge. It is false before the
// first call.
func (d *Durations) areShort() bool { return d[0] > 0 && max(d[0], d[1]) < longInvocationAge }
