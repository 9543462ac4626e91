package control

import (
	"slices"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/netio/liveness"
	"github.com/wamp-operator/wamp-operator/router/internal/failover/election"
	"github.com/wamp-operator/wamp-operator/router/internal/registry"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// A session may register a procedure that an older session with the same instance name and principal has registered. The
// older session is then either a dead connection that a proxy keeps open, or another process of the same pod. So the new
// session's router has it pinged. While the ping is unanswered, calls avoid the older session, but its router closes it only
// if it blocks the new session (see package liveness). That router sees in its registry which procedures both sessions have
// registered. A refused REGISTER with the policy single leaves no record, so the ping request reports it.

const (
	// olderSessionWait is how long a REGISTER with the policy single waits for an unresponsive older session of the same
	// instance to end. It is counted from the first unanswered ping.
	olderSessionWait = liveness.BlockingCalleeTimeout + 2*time.Second
	// minOlderSessionWait is how long a REGISTER waits at least for an unresponsive older session of the same instance, even if
	// olderSessionWait has passed.
	minOlderSessionWait = 2 * time.Second
	// maxOlderSessionsPinged is how many older sessions of an instance one REGISTER pings.
	maxOlderSessionsPinged = 4
	// suspicionInterval is how often a router reconsiders whether to avoid or close a session that has not answered a ping.
	suspicionInterval = 500 * time.Millisecond
)

// noteSession adds a session to the index of sessions by instance, or removes it. For a removed local session, it also
// clears the ping and election state.
func (f *Failover) noteSession(info *registry.SessionInfo, added bool) {
	if !added && info.Member == f.m.Self {
		delete(f.liveness.pings, info.Session)
		f.SetSilent(info.Session, false)
		f.election.CloseSession(info.Session)
	}
	instance, named := info.Instance()
	if !named {
		return
	}
	sessions := slices.DeleteFunc(f.liveness.sessionsByInstance[instance], func(session wamp.ID) bool { return session == info.Session })
	if added {
		// Keep only the newest sessions, in case very many share an instance name.
		sessions = append(sessions[max(0, len(sessions)-4*maxOlderSessionsPinged):], info.Session)
	}
	f.liveness.sessionsByInstance[instance] = sessions
	if len(sessions) == 0 {
		delete(f.liveness.sessionsByInstance, instance)
	}
}

// otherSessionsOfInstance returns the other sessions with the same instance name and principal as session.
func (f *Failover) otherSessionsOfInstance(session wamp.ID) []wamp.ID {
	info, ok := f.m.Table.Sessions.Get(session)
	if !ok {
		return nil
	}
	instance, named := info.Instance()
	sessions := f.liveness.sessionsByInstance[instance]
	if !named || len(sessions) < 2 {
		return nil
	}
	return slices.DeleteFunc(slices.Clone(sessions), func(other wamp.ID) bool { return other == session })
}

// pingOlderSessions pings the other sessions of the same instance that have registered the procedure of a. It returns a
// session whose answer the request must wait for, or 0. Only requests with the policy single wait, since a dead session
// would cause their refusal.
func (f *Failover) pingOlderSessions(a *pendingRegistration) (awaited wamp.ID) {
	p, ok := f.m.Table.Find(a.key.Procedure())
	if !ok {
		return 0
	}
	namesakes := f.otherSessionsOfInstance(a.key.Session)
	if len(namesakes) == 0 {
		return 0
	}
	single := a.invoke == registry.Single
	if d := f.m.Table.Declaration(a.key.Procedure()); d != nil && d.Override {
		single = d.Invoke == registry.Single
	}
	pinged := 0
	for _, session := range namesakes {
		e := p.Callees().Find(func(e *registry.Entry) bool { return e.Session == session && !e.Left() })
		if e == nil {
			continue
		}
		if f.pingOlderSession(e, a.askedAt, single) && single {
			awaited = session
		}
		pinged++
		if pinged == maxOlderSessionsPinged {
			break
		}
	}
	return awaited
}

// pingOlderSession pings the callee e, because a newer session of the same instance sent a REGISTER at askedAt. It skips the
// ping if e has answered one since shortly before then. It reports whether the REGISTER should keep waiting for e's session
// to end.
func (f *Failover) pingOlderSession(e *registry.Entry, askedAt time.Time, keepsOut bool) bool {
	p := f.pingHistoryOf(e.Session)
	if !p.answeredAt.Before(askedAt.Add(-pongValidity / 5)) {
		return false
	}
	if p.unansweredSince.IsZero() || keepsOut && !p.blocksRegister || f.m.Now.Sub(p.sentAt) >= election.PingWait {
		f.requestPing(e, p, keepsOut)
	}
	if p.unansweredSince.IsZero() {
		return false
	}
	// Keep the REGISTER waiting while the older session's registrations are being removed. Thousands of them are removed in
	// many batches, which can take longer than a REGISTER normally waits.
	beingRemoved := f.m.Now.Sub(p.unregisteredAt) < minOlderSessionWait
	return beingRemoved || f.m.Now.Sub(p.unansweredSince) < olderSessionWait || f.m.Now.Sub(askedAt) < minOlderSessionWait
}

// updateSuspicion decides whether calls avoid a local session that has not answered its ping, and whether the session may be
// closed. It does so at most once per suspicionInterval.
func (f *Failover) updateSuspicion(session wamp.ID, p *ping) {
	if f.m.Now.Sub(p.evaluatedAt) >= suspicionInterval {
		p.evaluatedAt = f.m.Now
		p.callee.SetLivenessDoubt(f.suspicionOf(session, p.blocksRegister))
	}
}

// clearSuspicion restores the normal treatment of a session that has answered its ping, or cannot be pinged.
func (p *ping) clearSuspicion() { p.callee.SetLivenessDoubt(liveness.NotSuspected) }

// suspicionOf returns whether to avoid or close a local session while its ping is unanswered. blocksNewSession is true if it
// blocks a REGISTER by another session of the same instance.
func (f *Failover) suspicionOf(session wamp.ID, blocksNewSession bool) liveness.SuspicionLevel {
	otherSessions := f.otherSessionsOfInstance(session)
	leased, holdsCalls := f.election.LeasesOf(session)
	// Keep routing calls to the unresponsive session if its lease prevents any other callee from getting them. Avoiding the
	// session would help no call, and a callee that is merely busy would have to stop its background work.
	if len(otherSessions) == 0 || holdsCalls {
		return liveness.Pinged
	}
	isNamesake := func(e *registry.Entry) bool { return !e.Left() && slices.Contains(otherSessions, e.Session) }
	suspicion := liveness.Pinged
	for p, e := range f.m.ownCallees(session) {
		list := p.Callees()
		obstructs := blocksNewSession && list.Invoke == registry.Single
		if !obstructs && (p.Key.IsService() || list.Find(isNamesake) == nil) {
			continue
		}
		obstructs = obstructs || f.electionOf(p).Callees().Exclusive && list.Holder() == e
		if obstructs && !leased {
			return liveness.BlocksRegistration
		}
		suspicion = liveness.Suspect
	}
	return suspicion
}
