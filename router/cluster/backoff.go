package cluster

import (
	"context"
	"time"
)

const (
	// minPause is the shortest pause after a batch of requests. Without a pause there is nothing
	// to measure.
	minPause = 100 * time.Microsecond
	// maxPause is the longest pause, so that bulk work continues even on a busy machine.
	maxPause = 50 * time.Millisecond
	// busyDelay is the delay of a goroutine's wake-up above which the processors count as busy.
	busyDelay = time.Millisecond
)

// backoff distributes bulk work over time while the processors are overloaded. Calls wait for a
// processor as long as the goroutine of the bulk work does. So the delay of its pauses is measured.
type backoff struct {
	next time.Duration
}

// pause blocks between two batches.
func (p *backoff) pause(ctx context.Context) {
	planned := max(p.next, minPause)
	begun := time.Now()
	timer := time.NewTimer(planned)
	defer timer.Stop()
	select {
	case <-ctx.Done():
	case <-timer.C:
	}
	p.adapt(time.Since(begun) - planned)
}

// adapt computes the next pause from the delay of the last one.
func (p *backoff) adapt(late time.Duration) {
	if late > busyDelay {
		p.next = min(max(2*p.next, late), maxPause)
	} else {
		p.next = p.next * 3 / 4
	}
}
