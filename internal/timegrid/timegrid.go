// Package timegrid aligns periodic work, so that an idle process wakes once for all that is due. Waking a process takes
// more CPU time than most such work.
package timegrid

import "time"

// Grid is a set of points in time: for each interval, the multiples of that interval since an origin. Intervals that divide
// each other share their points. The zero Grid aligns nothing.
type Grid struct{ origin time.Time }

// New returns a Grid whose origin is now.
func New() Grid { return Grid{time.Now()} }

// Next is like time.After, but fires at the grid's next point for interval, which is at most that far away.
func (g Grid) Next(interval time.Duration) <-chan time.Time {
	if g.origin.IsZero() {
		return time.After(interval)
	}
	return time.After(interval - time.Since(g.origin)%interval)
}
