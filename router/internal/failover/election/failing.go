package election

import (
	"time"

	"github.com/wamp-operator/wamp-operator/router/internal/registry"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// An instance is failing while its state is refused, while it backs off after a failed load, or once it has backed off for jobPause
// after a failed job. A failing holder hands over to a standby that is not failing, so the back-off of the clients paces these
// handovers. In a pool, an instance leaves the election instead; see pooljob.go.

// backOff tracks the failures of a candidate's job and load.
type backOff struct {
	// jobFailedAt is when the job failed, or zero if the session has requested the lease since.
	jobFailedAt time.Time
	// yieldsForFailure is true while a handover is due because the holder is failing. Its next attempt does not end that
	// handover, which may have to wait for long calls.
	yieldsForFailure bool
	// loadHasFailed is true if the candidate is failing because its load has failed, or its state is refused.
	loadHasFailed bool
}

// NoteJobFailed records that the job named by procedure has failed, and that its session is about to release the lease.
func (m *Machine) NoteJobFailed(procedure Key, session wamp.ID) {
	c := m.find(m.ElectionOf(procedure, session), session)
	if c != nil && !c.pool {
		c.jobFailedAt = m.now
		m.wakeSession(c.key, session)
	}
}

// noteJobAttempt ends the back-off of c's job at a lease request, or begins it if the request reports a failure.
func (m *Machine) noteJobAttempt(c *candidate, failed bool) {
	c.jobFailedAt = noTime
	if failed && !c.pool {
		c.jobFailedAt = m.now
	}
	if c.next.Failing {
		m.wakeSession(c.key, c.entry.Session)
	}
}

// updateFailing sets whether c is failing, and a timer for when it may become so.
func (m *Machine) updateFailing(c *candidate) {
	if c.yieldsForFailure {
		return
	}
	k := m.keeperOf(c)
	c.loadHasFailed = (k != nil && k.loadFailed) || (c.next.Service == "" && m.isStateRefused(c.entry.Session))
	c.next.Failing = c.loadHasFailed
	switch {
	case c.jobFailedAt.IsZero() || m.ownLease(c) != nil:
	case m.now.Sub(c.jobFailedAt) < jobPause:
		m.wakeAt(c, c.jobFailedAt.Add(jobPause))
	default:
		c.next.Failing = true
	}
}

// causeOfFailure returns the cause to report when the failing holder c is replaced.
func causeOfFailure(c *candidate) registry.Cause {
	if c.loadHasFailed {
		return registry.LoadFailed
	}
	return registry.JobFailed
}
