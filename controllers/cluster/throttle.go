package cluster

import "time"

// throttle limits how often a snapshot is compiled. An isolated change is compiled at once, and further changes in quick
// succession at growing intervals. So 5,000 objects applied in a row yield only a few snapshots.
type throttle struct {
	last     time.Time
	interval time.Duration
}

const (
	throttleMin = 100 * time.Millisecond
	throttleMax = 2 * time.Second
)

// remainingDelay returns how long the next compilation of the snapshot has to wait.
func (t *throttle) remainingDelay(now time.Time) time.Duration {
	return max(0, t.interval-now.Sub(t.last))
}

// recordCompilation records that a snapshot was compiled at now. It doubles the interval up to throttleMax, or resets it after a quiet
// period.
func (t *throttle) recordCompilation(now time.Time) {
	if now.Sub(t.last) > 2*throttleMax {
		t.interval = throttleMin
	} else {
		t.interval = min(max(2*t.interval, throttleMin), throttleMax)
	}
	t.last = now
}
