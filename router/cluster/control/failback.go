package control

import (
	"time"

	"github.com/wamp-operator/wamp-operator/router/internal/handover"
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
		for _, c := range f.due {
			work.Add(m.work(c.p, c.entry))
			limit = max(limit, m.finishWithin(c.p))
		}
		clear(f.due)
		if f.advance(m.Now, work, limit); !f.logged && m.Now.Sub(f.since) > limit {
			f.logged = true
			m.logger.Warn("a failback waits for calls that take longer than failover.finishWithin", "session", session)
		}
	}
}

func (f *failback) advance(now time.Time, work handover.Work, limit time.Duration) {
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
	case work.Done() || !now.Before(f.retryAt):
		f.since, f.pause = now, minFailbackPause
		if f.took < limit { // else no pause would outlast calls like those
			f.pause = max(f.pause, min(2*f.took, limit))
		}
	}
}
