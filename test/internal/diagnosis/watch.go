package diagnosis

import (
	"context"
	"fmt"
	"time"
)

const (
	// Within is how long calls may hang or fail before the status has to point to the fault.
	Within = 15 * time.Second
	// HangsAfter is how long a call must be overdue to count as hanging.
	HangsAfter = 2 * time.Second
	// recoveredAfter is how long no call may hang or fail before an outage counts as over. A fault that recurs sooner counts
	// as continuing.
	recoveredAfter = 5 * time.Second
	pollInterval   = 250 * time.Millisecond
	statusInterval = 3 * time.Second
)

// Harness holds the functions through which Watch observes a test. Watch calls them from a single goroutine.
type Harness struct {
	// Harmed reports whether a call has failed since a time, or hangs now.
	Harmed func(since time.Time) bool
	// Faults returns the faults that the test has made and not repaired.
	Faults func() []Fault
	// Status runs `wamp status`.
	Status func() (Status, error)
}

// Watch checks that `wamp status` names an injected fault whenever calls keep failing, until stop is called. stop returns
// how often the status was checked, and the first violation.
func Watch(ctx context.Context, h Harness) (stop func() (judged int, err error)) {
	ctx, cancel := context.WithCancel(ctx)
	done := make(chan struct{})
	var judged int
	var err error
	go func() {
		defer close(done)
		judged, err = h.watch(ctx)
	}()
	return func() (int, error) {
		cancel()
		<-done
		return judged, err
	}
}

func (h Harness) watch(ctx context.Context) (judged int, err error) {
	var firstHarm, lastHarm, read time.Time
	now := time.Now()
	for {
		select {
		case <-ctx.Done():
			return judged, nil
		case <-time.After(pollInterval):
		}
		looked := now
		now = time.Now()
		if !h.Harmed(looked) {
			continue
		}
		if looked.Sub(lastHarm) > recoveredAfter {
			firstHarm = now
		}
		lastHarm = now
		faults := h.Faults()
		if now.Sub(firstHarm) < Within || now.Sub(read) < statusInterval || len(faults) == 0 {
			continue
		}
		read = now
		status, err := h.Status()
		// Discard the status if the watch ended or the fault was repaired while the status was being read.
		if ctx.Err() != nil || len(h.Faults()) == 0 {
			continue
		}
		judged++
		if err == nil {
			err = status.Since(firstHarm.Add(-recoveredAfter)).CheckNames(faults...)
		}
		if err != nil {
			return judged, fmt.Errorf("calls have hung or failed for %v: %w", now.Sub(firstHarm).Round(time.Second), err)
		}
	}
}
