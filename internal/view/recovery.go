package view

import (
	"slices"
	"time"
)

const (
	// minQuietTime is how long no call must have failed before failures count as over.
	minQuietTime = 2 * time.Second
	// quietPauses is that time for failures that recur, as a multiple of the pause between them. It is large enough that
	// failures at random times rarely seem to be over.
	quietPauses = 4
	// A FailureRhythm keeps the latest maxPauses pauses that began within pauseMemory.
	maxPauses   = 16
	pauseMemory = 5 * time.Minute
)

// FailureRhythm records when the calls of a procedure fail, to distinguish failures that are over from failures that recur
// rarely but steadily. The zero value is empty.
type FailureRhythm struct {
	// Last is the time of the latest failure.
	Last time.Time
	// pauses holds the pauses between failures that are long enough to extend minQuietTime, the oldest first.
	pauses []failurePause
	// run is the number of failures up to Last with no answer between them.
	run int
}

type failurePause struct {
	began  time.Time
	length time.Duration
	// answered is true if a call was answered during the pause.
	answered bool
}

// Add records a failure. lastAnswer is when a call of the same router's callers was last answered.
func (r *FailureRhythm) Add(now, lastAnswer time.Time) {
	if length := now.Sub(r.Last); length > minQuietTime/quietPauses && length < pauseMemory {
		if len(r.pauses) == maxPauses {
			r.pauses = slices.Delete(r.pauses, 0, 1)
		}
		r.pauses = append(r.pauses, failurePause{began: r.Last, length: length, answered: lastAnswer.After(r.Last)})
	}
	if lastAnswer.After(r.Last) {
		r.run = 0
	}
	r.run++
	r.Last = now
}

// Run returns how many calls in a row have failed, if the last of them did within RecentFor and no answer has followed.
// Otherwise it returns 0. lastAnswer is as for Add.
func (r *FailureRhythm) Run(now, lastAnswer time.Time) int {
	if lastAnswer.After(r.Last) || now.Sub(r.Last) >= RecentFor {
		return 0
	}
	return r.run
}

// IsOver reports whether the failures have ended: a call was answered since the last of them, and no call has failed for much
// longer than is usual between them. Without an answer nothing shows a recovery, however long ago the last failure is.
//
// lastAnswer is as for Add. answeredElsewhere is true if a caller at another router was answered since r.Last.
func (r *FailureRhythm) IsOver(now, lastAnswer time.Time, answeredElsewhere bool) bool {
	answeredHere := lastAnswer.After(r.Last)
	if !answeredHere && !answeredElsewhere {
		return false
	}
	var lengths []time.Duration
	for _, pause := range r.pauses {
		// An answer here breaks a run of failures, however far apart they were. An answer elsewhere does not, since the
		// fault may concern only this router's callers.
		if now.Sub(pause.began) < pauseMemory && (pause.answered || !answeredHere) {
			lengths = append(lengths, pause.length)
		}
	}
	quiet := minQuietTime
	if len(lengths) > 1 { // skip the longest pause, since two separate faults are no rhythm
		slices.Sort(lengths)
		quiet = quietPauses * lengths[len(lengths)-2]
	}
	return now.Sub(r.Last) >= quiet
}
