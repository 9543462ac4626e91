package departure

import (
	"cmp"
	"time"
)

// Durations are those of the last two calls of a registration. The zero value has none.
type Durations [2]time.Duration

// Add records the duration of a call. The first one stands for both.
func (d *Durations) Add(took time.Duration) {
	d[1] = cmp.Or(d[0], took)
	d[0] = took
}

// outlast reports whether the next call would probably take longer than the time that is left. One long call among short
// ones is no sign of that.
func (d *Durations) outlast(left time.Duration) bool {
	return min(d[0], d[1]) > LastAttempt && max(d[0], d[1]) > left
}

// areShort reports whether there were calls, and neither was long.
func (d *Durations) areShort() bool { return d[0] > 0 && max(d[0], d[1]) < blockingAge }
