package control

import (
	"time"

	"github.com/wamp-operator/wamp-operator/router/cluster/internal/standing"
	"github.com/wamp-operator/wamp-operator/router/internal/base/handover"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

const (
	// minFailbackPause is the least time that a failback gives open calls while new ones wait.
	minFailbackPause = time.Second
	// failbackRest is the time after a pause without success, as a multiple of that pause.
	failbackRest = 3
)

// failback is a failback away from a session here. It is never urgent, so the session first serves on until
// the calls that are open have ended. Their duration shows how long a pause is worth trying.
type failback struct {
	due     map[wamp.ID]*callee // by procedure, since the last tick
	awaited wamp.ID             // the last invocation that must end before a pause
	since   time.Time           // the start of the failback, or of its last pause
	pause   time.Duration       // the limit of the current pause; 0 if there is none
	took    time.Duration       // from since until the awaited invocations were last seen
	retryAt time.Time
	logged  bool
	// recalls reports that a pause is due, and waits for the session to return its leases.
	recalls bool
}

// mayFailBack notes that a failback from a holder is due, and reports whether the holder should finish now.
func (m *Machine) mayFailBack(c *callee) bool {
	f := m.failover.failbacks[c.entry.Session]
	if f == nil {
		f = &failback{due: map[wamp.ID]*callee{}}
		m.failover.failbacks[c.entry.Session] = f
	}
	f.due[c.p.ID] = c
	m.again(c)
	if f.recalls {
		m.recallLease(c, standing.Failback)
	} else if f.pause == 0 {
		c.recall = recall{}
	}
	return f.pause > 0
}

// tickFailbacks begins and ends pauses. At a tick that applies to all procedures of a session at once.
func (m *Machine) tickFailbacks() {
	for session, f := range m.failover.failbacks {
		if len(f.due) == 0 {
			delete(m.failover.failbacks, session)
			continue
		}
		var work handover.Work
		var limit time.Duration
		leased := false
		for _, c := range f.due {
			work.Add(m.work(c.p, c.entry))
			limit = max(limit, m.finishWithin(c.p))
			leased = leased || m.ownLease(c) != nil
		}
		clear(f.due)
		f.advance(m.Now, work, limit, leased)
		if !f.logged && m.Now.Sub(f.since) > limit {
			f.logged = true
			m.logger.Warn("a failback waits for calls that take longer than failover.finishWithin", "session", session)
		}
	}
}

func (f *failback) advance(now time.Time, work handover.Work, limit time.Duration, leased bool) {
	if f.since.IsZero() {
		f.since, f.awaited = now, work.Newest
	}
	switch took := now.Sub(f.since); {
	case f.pause > 0:
		if took >= f.pause && !work.Done() {
			f.awaited, f.took, f.retryAt, f.pause = work.Newest, took, now.Add(failbackRest*f.pause), 0
		}
	case !work.Done() && work.Oldest <= f.awaited:
		f.took = took
	case !work.Done() && now.Before(f.retryAt):
	case leased:
		f.recalls = true
	default:
		f.recalls = false
		f.since, f.pause = now, minFailbackPause
		if f.took < limit { // else no pause would outlast calls like those
			f.pause = max(f.pause, min(2*f.took, limit))
		}
	}
}

const (
	// stableAfter is how long a callee must have been active for its earlier failures to be forgotten.
	stableAfter = 5 * time.Minute
	// maxFailbackWait bounds the back-off, unless failbackAfter is longer.
	maxFailbackWait = 15 * time.Minute
	// maxFailing bounds the instances whose failures are remembered for one procedure.
	maxFailing = 64
)

// noteFailure counts that the last active callee, if it is a preferred instance, has been replaced for a cause.
func (o *observed) noteFailure(cause standing.Cause, now time.Time) {
	if o.lastPreferred == 0 {
		return
	}
	if now.Sub(o.lastSince) >= stableAfter {
		delete(o.failures, o.lastPreferred)
	}
	if cause != standing.CalleeLeft && cause != standing.Unreachable && cause != standing.Ejected {
		return
	}
	if o.failures == nil || len(o.failures) >= maxFailing && o.failures[o.lastPreferred] == 0 {
		o.failures = map[uint64]int{}
	}
	o.failures[o.lastPreferred]++
}

// failbackWait returns how long an instance must be healthy before a failback. The time doubles with each further
// failure in a row.
func (o *observed) failbackWait(identity uint64, declared time.Duration) time.Duration {
	wait := declared
	for range min(o.failures[identity]-1, 16) {
		wait = min(max(2*wait, time.Second), max(declared, maxFailbackWait))
	}
	return wait
}
