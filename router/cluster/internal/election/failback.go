package election

import (
	"maps"
	"slices"
	"time"

	"github.com/wamp-operator/wamp-operator/router/internal/base/contract"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

const (
	// minFailbackPause is the least time that a failback gives open calls while new ones wait.
	minFailbackPause = time.Second
	// failbackRest is the time after a pause without success, as a multiple of that pause.
	failbackRest = 3
)

// failback decides when a failback away from a session may proceed. It is never urgent, so the session first serves on
// until the calls that are open have ended. Their duration shows how long a pause is worth trying.
type failback struct {
	due     map[Key]struct{} // the elections that have asked since the last tick
	awaited wamp.ID          // the last invocation that must end before a pause
	since   time.Time        // the start of the failback, or of its last pause
	pause   time.Duration    // the limit of the current pause; 0 if there is none
	took    time.Duration    // from since until the awaited invocations were last seen
	retryAt time.Time
	logged  bool
	// stops reports that a pause is due, and waits for the jobs of the session to stop.
	stops bool
}

// mayFailBack notes that a failback from a holder is due, and reports whether it may proceed.
func (m *Machine) mayFailBack(c *candidate) bool {
	f := m.failbacks[c.entry.Session]
	if f == nil {
		f = &failback{}
		m.failbacks[c.entry.Session] = f
	}
	add(&f.due, c.key)
	m.wakeAt(c, m.now) // it must ask at each tick
	return f.pause > 0 || f.stops && c.phase != Finishing
}

// advanceFailbacks begins and ends pauses. At a tick that applies to all elections of a session at once.
func (m *Machine) advanceFailbacks() {
	for _, session := range slices.Sorted(maps.Keys(m.failbacks)) {
		f := m.failbacks[session]
		var work contract.Work
		var limit time.Duration
		leased := false
		waiting := false
		for _, key := range sortedKeys(f.due) {
			c := m.find(key, session)
			if c == nil {
				continue
			}
			work.Add(m.workOf(c))
			limit = max(limit, c.finishWithin())
			leased = leased || m.ownLease(c) != nil
			if !m.Pending(key) { // otherwise it has not had its turn since the last tick
				delete(f.due, key)
			}
			waiting = true
		}
		if !waiting {
			delete(m.failbacks, session)
			continue
		}
		f.advance(m.now, work, limit, leased)
		if !f.logged && m.now.Sub(f.since) > limit {
			f.logged = true
			m.logger.Warn("a failback waits for calls that take longer than failover.finishWithin", "session", session)
		}
	}
}

func (f *failback) advance(now time.Time, work contract.Work, limit time.Duration, leased bool) {
	if f.since.IsZero() {
		f.since = now
		f.awaited = work.Newest
	}
	took := now.Sub(f.since)
	switch {
	case f.pause > 0:
		if took >= f.pause && !work.Done() {
			f.awaited = work.Newest
			f.took = took
			f.retryAt = now.Add(failbackRest * f.pause)
			f.pause = 0
		}
	case !work.Done() && work.Oldest <= f.awaited:
		f.took = took
	case !work.Done() && now.Before(f.retryAt):
	case leased:
		f.stops = true
	default:
		f.stops = false
		f.since = now
		f.pause = minFailbackPause
		if f.took < limit { // else no pause would outlast calls like those
			f.pause = max(f.pause, min(2*f.took, limit))
		}
	}
}
