package cluster

import "time"

// conditionTimer measures, across reconciles, how long a condition has been true without interruption.
type conditionTimer struct {
	// since is when the condition became true. It is zero while the condition is false.
	since time.Time
}

func (t *conditionTimer) reset() { t.since = time.Time{} }

// hasLasted updates the timer p with the current value of its condition (holds). It reports whether the condition has been
// true for at least d. If it has been true for less, hasLasted schedules a reconcile for when d is reached.
func (s *scope) hasLasted(p *conditionTimer, holds bool, d time.Duration) bool {
	if !holds {
		p.reset()
		return false
	}
	if p.since.IsZero() {
		p.since = s.now
	}
	remaining := d - s.now.Sub(p.since)
	if remaining > 0 {
		s.requeueAfter(remaining)
	}
	return remaining <= 0
}
