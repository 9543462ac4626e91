package cluster

import (
	"context"
	"time"
)

const (
	// minPause is the shortest pause after a batch of requests. It is not 0, because the pause is used to measure the
	// scheduling delay.
	minPause = 100 * time.Microsecond
	// maxPause is the longest pause, so that bulk work continues even on a busy machine.
	maxPause = 50 * time.Millisecond
	// overloadedSchedulingDelay is the scheduling delay above which the CPUs are considered overloaded.
	overloadedSchedulingDelay = time.Millisecond
)

// backoff slows down bulk work, such as a burst of registrations, while the CPUs are overloaded. It measures how late its
// own pauses end, because calls suffer the same scheduling delay.
type backoff struct {
	next time.Duration
}

// pause sleeps between two batches of requests, and adapts the next pause to the scheduling delay.
func (b *backoff) pause(ctx context.Context) {
	planned := max(b.next, minPause)
	begun := time.Now()
	timer := time.NewTimer(planned)
	defer timer.Stop()
	select {
	case <-ctx.Done():
	case <-timer.C:
	}
	b.adapt(time.Since(begun) - planned)
}

// adapt computes the next pause. late is how much longer than planned the last pause took.
func (b *backoff) adapt(late time.Duration) {
	if late > overloadedSchedulingDelay {
		b.next = min(max(2*b.next, late), maxPause)
	} else {
		b.next = b.next * 3 / 4
	}
}
