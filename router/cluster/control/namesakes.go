package control

import (
	"slices"
	"time"

	"github.com/wamp-operator/wamp-operator/router/cluster/internal/election"
	"github.com/wamp-operator/wamp-operator/router/cluster/registry"
	"github.com/wamp-operator/wamp-operator/router/internal/base/contract"
	"github.com/wamp-operator/wamp-operator/router/internal/base/liveness"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// Namesakes are sessions with the same instance name and principal. When a session registers a procedure that a namesake
// has, the namesake is either a dead connection that a proxy keeps open, or another process of the same pod. So the router
// of the newcomer asks for a ping of it. While that ping has no answer, the namesake's router tells package liveness what
// follows from the silence: calls avoid the namesake, but it is ended only if it keeps the newcomer out. That router sees
// in its lists which procedures both have. A REGISTER with the policy single leaves no record, so the request for the
// ping reports it.

const (
	// namesakeWait is how long a REGISTER with the policy single waits for a silent namesake to end.
	namesakeWait = liveness.ObstructionLimit + 2*time.Second
	// leastNamesakeWait is that time if the namesake has already been silent for longer.
	leastNamesakeWait = 2 * time.Second
	// maxNamesakes is how many older sessions of an instance one REGISTER pings.
	maxNamesakes = 4
	// weighEvery is how often the doubt about a silent session is derived again.
	weighEvery = 500 * time.Millisecond
)

// noteSession adds a session to those of its instance, or removes it.
func (m *Machine) noteSession(info *registry.SessionInfo, added bool) {
	f := &m.failover
	if !added && info.Member == m.Self {
		delete(f.liveness.pings, info.Session)
		m.election.CloseSession(info.Session)
	}
	instance, named := info.Instance()
	if !named {
		return
	}
	sessions := slices.DeleteFunc(f.liveness.named[instance], func(session wamp.ID) bool { return session == info.Session })
	if added {
		// Sessions that share a name in large numbers are not all pinged.
		sessions = append(sessions[max(0, len(sessions)-4*maxNamesakes):], info.Session)
	}
	f.liveness.named[instance] = sessions
	if len(sessions) == 0 {
		delete(f.liveness.named, instance)
	}
}

// namesakesOf returns the other sessions of the same instance.
func (m *Machine) namesakesOf(session wamp.ID) []wamp.ID {
	info, ok := m.Table.Sessions.Get(session)
	if !ok {
		return nil
	}
	instance, named := info.Instance()
	sessions := m.failover.liveness.named[instance]
	if !named || len(sessions) < 2 {
		return nil
	}
	return slices.DeleteFunc(slices.Clone(sessions), func(other wamp.ID) bool { return other == session })
}

// awaitedNamesake pings the namesakes that have the registration of an ask, and returns one whose answer the ask should
// wait for, or 0. Only the policy single waits, since a dead session would cause a refusal there.
func (m *Machine) awaitedNamesake(a *pendingAsk) (awaited wamp.ID) {
	p, ok := m.Table.Find(a.key.Procedure())
	if !ok {
		return 0
	}
	namesakes := m.namesakesOf(a.key.Session)
	if len(namesakes) == 0 {
		return 0
	}
	single := a.invoke == registry.Single
	if d := m.Table.Declaration(a.key.Procedure()); d != nil && d.Override {
		single = d.Invoke == registry.Single
	}
	askedAt := a.deadline.Add(-OwnerTimeout)
	pinged := 0
	for _, session := range namesakes {
		e := p.Callees().Find(func(e *registry.Entry) bool { return e.Session == session && !e.Left() })
		if e == nil {
			continue
		}
		if m.pingNamesake(e, askedAt, single) && single {
			awaited = session
		}
		pinged++
		if pinged == maxNamesakes {
			break
		}
	}
	return awaited
}

// pingNamesake pings a callee unless it has answered since a REGISTER. It reports whether the callee may still be ended.
func (m *Machine) pingNamesake(e *registry.Entry, askedAt time.Time, keepsOut bool) bool {
	p := m.proofOf(e.Session)
	if !p.answeredAt.Before(askedAt.Add(-proofLife / 5)) {
		return false
	}
	if p.unansweredSince.IsZero() || keepsOut && !p.keepsOut || m.Now.Sub(p.sentAt) >= election.PingWait {
		m.requestPing(e, p, keepsOut)
	}
	if p.unansweredSince.IsZero() {
		return false
	}
	// Removing thousands of registrations takes many steps, which can outlast namesakeWait.
	beingRemoved := m.Now.Sub(p.unregisteredAt) < leastNamesakeWait
	return beingRemoved || m.Now.Sub(p.unansweredSince) < namesakeWait || m.Now.Sub(askedAt) < leastNamesakeWait
}

// weighDoubt passes on what follows from the silence of a session here that has not answered its ping.
func (m *Machine) weighDoubt(session wamp.ID, p *ping) {
	callee, ok := p.callee.(contract.Doubtable)
	if ok && m.Now.Sub(p.weighedAt) >= weighEvery {
		p.weighedAt = m.Now
		callee.SetLivenessDoubt(m.doubtAbout(session, p.keepsOut))
	}
}

// endDoubt handles that the session has answered, or cannot be pinged.
func (p *ping) endDoubt() {
	if callee, ok := p.callee.(contract.Doubtable); ok {
		callee.SetLivenessDoubt(liveness.NoDoubt)
	}
}

// doubtAbout returns what follows if a session here stays silent. refusesNamesake is calleePing.KeepsOut.
func (m *Machine) doubtAbout(session wamp.ID, refusesNamesake bool) liveness.Doubt {
	namesakes := m.namesakesOf(session)
	leased, holdsCalls := m.election.LeasesOf(session)
	// Calls could go nowhere else before the lease ends, and a busy holder would lose its job.
	if len(namesakes) == 0 || holdsCalls {
		return liveness.Pinged
	}
	isNamesake := func(e *registry.Entry) bool { return !e.Left() && slices.Contains(namesakes, e.Session) }
	doubt := liveness.Pinged
	for p, e := range m.ownCallees(session) {
		list := p.Callees()
		obstructs := refusesNamesake && list.Invoke == registry.Single
		if !obstructs && (p.Key.IsService() || list.Find(isNamesake) == nil) {
			continue
		}
		obstructs = obstructs || m.electionOf(p).Callees().Exclusive && list.Holder() == e
		if obstructs && !leased {
			return liveness.Obstructing
		}
		doubt = liveness.Suspect
	}
	return doubt
}
