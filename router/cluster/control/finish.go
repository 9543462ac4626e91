package control

import (
	"cmp"
	"time"

	"github.com/wamp-operator/wamp-operator/router/cluster/internal/standing"
	"github.com/wamp-operator/wamp-operator/router/cluster/registry"
	"github.com/wamp-operator/wamp-operator/router/internal/base/handover"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

const (
	// defaultFinishWithin applies to procedures that declare no failover.
	defaultFinishWithin = 20 * time.Second
	// callbacksAfter is how long a handover waits before it suspects a callback. Most have ended by then.
	callbacksAfter = 250 * time.Millisecond
)

func (m *Machine) finishWithin(p *registry.Procedure) time.Duration {
	if d := m.declaredFailover(p.Key); d != nil {
		return d.FinishWithin
	}
	return defaultFinishWithin
}

// work returns what a callee here has to finish. A call that has ended for its caller may still run, so it
// counts for another finishWithin.
func (m *Machine) work(p *registry.Procedure, e *registry.Entry) handover.Work {
	ended := m.Now.Add(-m.finishWithin(p))
	if c, ok := e.Handle.(handover.ServiceCallee); ok && p.Key.IsService() {
		return c.UnfinishedOf(func(match wamp.Match, uri string) bool {
			d := m.Table.Declaration(registry.ProcedureKey{Realm: p.Key.Realm, Match: match, URI: uri})
			return d != nil && d.Service == p.Key.ServiceID()
		}, ended)
	}
	if c, ok := e.Handle.(handover.Callee); ok {
		return c.Unfinished(p.ID, ended)
	}
	return handover.Work{}
}

// sessionWork is the work of all procedures that a session is handing over. They are released together.
type sessionWork struct {
	handover.Work
	callbacks bool // it can still get more
}

// workCache has the results of workOfSession for one round.
type workCache map[wamp.ID]sessionWork

func (m *Machine) workOfSession(session wamp.ID, cache workCache) sessionWork {
	all, known := cache[session]
	if known {
		return all
	}
	for id := range m.failover.finishing[session] {
		if p, ok := m.Table.Procedures.Get(id); ok {
			e := entryOf(p, m.Self, session)
			all.Add(m.work(p, e))
			all.callbacks = all.callbacks || e.Standing().Callbacks
		}
	}
	cache[session] = all
	return all
}

// needsCallbacks reports whether the open calls of a finishing holder may wait for calls back from other
// services. WAMP does not link a call to its cause, so some new work gets through as well. To limit that, a
// procedure whose own calls are stuck opens later, and the second half of the time is left to finish.
func (m *Machine) needsCallbacks(c *callee, working workCache) bool {
	waited, limit := m.Now.Sub(c.phaseSince), m.finishWithin(c.p)
	if c.switchover != nil {
		limit = cmp.Or(c.switchover.timeout, limit)
	}
	return !c.next.Left && waited >= callbacksAfter && waited < limit/2 && m.workOfSession(c.entry.Session, working).Calling &&
		(waited >= limit/8 || !m.work(c.p, c.entry).Calling)
}

// finished reports whether a holder that gets no more calls may release the procedure. answerSwitchovers and
// tickFailbacks give up changes that take too long.
func (m *Machine) finished(c *callee, cause standing.Cause, working workCache) bool {
	session := c.entry.Session
	if c.next.Left && !m.sessionOpen(session) {
		return true
	}
	all := m.workOfSession(session, working)
	switch {
	case all.Done() && !all.callbacks && m.work(c.p, c.entry).Done():
		return true
	case !c.list.Exclusive && (c.next.Unreachable || cause == standing.Ejected): // its calls may never end
		return true
	case cause == standing.Switchover:
		return c.switchover.force && !m.Now.Before(c.switchover.deadline)
	case cause == standing.Failback, m.Now.Sub(c.phaseSince) < m.finishWithin(c.p):
		return false
	}
	m.logger.Warn("the active callee has not finished its calls within failover.finishWithin",
		"procedure", c.p.Key.URI, "realm", c.p.Key.Realm, "session", session, "cause", cause)
	return true
}
