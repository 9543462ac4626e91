package matrix

import (
	"slices"
	"time"
)

const (
	// probation is how long routers wait before a release that adds a procedure takes over.
	probation = 5 * time.Second
	// drainTimeout is the default time for which a stopping router waits for open calls.
	drainTimeout = 20 * time.Second
	// exitSlack is the time that an instance has for its exit after its last call.
	exitSlack = 2 * time.Second
	canceled  = "wamp.error.canceled"
)

// Figures holds the observations of a cell's clients from the beginning of its step on, as sums over trials.
type Figures struct {
	Trials int
	// Failed counts the calls and streams that ended in an error. An endless stream is meant to end, and counts only
	// if it could not be opened.
	Failed int
	// Killed counts the instances that still ran at the end of their grace period.
	Killed int
	// WithoutJob is the time in which no instance ran the job.
	WithoutJob time.Duration
	// Wait is the longest time until a call reached a handler or failed. The probation of an added procedure is left out.
	Wait time.Duration
	// Took is the time until the step was over. Unfinished counts the steps that never ended, each of which adds stepLimit to Took.
	Took       time.Duration
	Unfinished int

	// The following measurements are not compared with those of the previous release.

	// Drained counts the failed calls that were open for the whole drainTimeout of a stopping router.
	Drained int
	// Kept counts the endless streams that an instance kept although another one had to become active.
	Kept int
	// Misreported counts the endless streams that a handover ended with another error than wamp.error.canceled, or as
	// not executed.
	Misreported int
	// Lingered counts the stopping instances that did not exit promptly after their last call.
	Lingered int
	// LongFailed counts the long-running calls among Failed.
	LongFailed int
}

func (f Figures) plus(g Figures) Figures {
	f.Trials += g.Trials
	f.Failed += g.Failed
	f.Killed += g.Killed
	f.WithoutJob += g.WithoutJob
	f.Wait += g.Wait
	f.Took += g.Took
	f.Unfinished += g.Unfinished
	f.Drained += g.Drained
	f.Kept += g.Kept
	f.Misreported += g.Misreported
	f.Lingered += g.Lingered
	f.LongFailed += g.LongFailed
	return f
}

// measure computes the measurements of one trial from its operations.
func measure(cell Cell, c timeline, operations []operation) Figures {
	f := Figures{Trials: 1, Took: c.over.Sub(c.begin), WithoutJob: withoutJob(c, operations)}
	if c.over.IsZero() {
		f.Took = stepLimit
		f.Unfinished = 1
	}
	if c.killed {
		f.Killed = 1
	}
	if cell.Step == stepSigterm && !exitedWithLastCall(c, operations) {
		f.Lingered = 1
	}
	if cell.changesInstance() && slices.ContainsFunc(operations, isOldEndlessStream) {
		f.Kept = 1
	}
	delivered := map[string]time.Time{}
	for _, o := range slices.Backward(operations) {
		if o.Kind == kindHandler {
			delivered[o.ID] = o.from
		}
	}
	for _, o := range operations {
		if o.Kind == kindCall && (o.open() || o.to.After(c.begin)) {
			f.addCall(cell, c, o, delivered[o.ID])
		}
	}
	return f
}

// addCall adds one call to the measurements. delivered is when the call first reached a handler, or zero if it never did.
func (f *Figures) addCall(cell Cell, c timeline, call operation, delivered time.Time) {
	waited := delivered
	if waited.IsZero() {
		waited = call.to
	}
	if waited.IsZero() {
		waited = c.end
	}
	wait := waited.Sub(call.from)
	if call.procedure() == added {
		wait -= probation
	}
	f.Wait = max(f.Wait, wait)

	switch {
	case call.procedure() == watch && call.open():
	case call.procedure() == watch && !delivered.IsZero():
		// If the caller's own router stops, the stream ends with the session, so any error is acceptable.
		if cell.Step != stepCallerRouter && (call.Error != canceled || call.NotExecuted) {
			f.Misreported++
		}
	case call.open() || call.Error != "":
		f.Failed++
		if call.procedure() != short && call.procedure() != added {
			f.LongFailed++
		}
		// Accept three quarters of drainTimeout, because a router ends its sessions early in order to exit in time.
		if cell.stopsRouter() && call.from.Before(c.begin) && call.to.Sub(c.begin) > drainTimeout*3/4 {
			f.Drained++
		}
	}
}

func withoutJob(c timeline, operations []operation) time.Duration {
	jobs := slices.DeleteFunc(slices.Clone(operations), func(o operation) bool { return o.Kind != kindJob || o.from.After(c.end) })
	slices.SortFunc(jobs, func(a, b operation) int { return a.from.Compare(b.from) })
	var idle time.Duration
	covered := c.begin
	for _, job := range jobs {
		idle += max(0, job.from.Sub(covered))
		if job.open() {
			return idle
		}
		if job.to.After(covered) {
			covered = job.to
		}
	}
	return idle + max(0, c.end.Sub(covered))
}

// exitedWithLastCall reports whether the old instance has stopped cleanly, soon after SIGTERM or its last handler.
func exitedWithLastCall(c timeline, operations []operation) bool {
	last := c.begin
	stopped := false
	for _, o := range operations {
		switch {
		case o.by != oldInstance:
		case o.Kind == kindHandler && o.to.After(last):
			last = o.to
		case o.Kind == kindStopped:
			stopped = true
		case o.Kind == kindExit:
			return stopped && o.from.Sub(last) <= exitSlack
		}
	}
	return false
}
