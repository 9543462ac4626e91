package control

import (
	"time"

	"github.com/wamp-operator/wamp-operator/internal/netio/liveness"
	"github.com/wamp-operator/wamp-operator/router/internal/gossip/member"
	"github.com/wamp-operator/wamp-operator/router/internal/registry"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// The host of a single procedure's callee may be lost without anybody having noticed. Most libraries do not repeat a refused
// REGISTER, so the REGISTER of another callee waits for a verdict: the holder's router probes that host, and either reports
// it as reachable, or ends the holder's session (liveness.Watch.ProbeHost). The owner then decides as usual.

// hostProbe asks the receiving router to probe the host of one of its sessions. It is repeated while a REGISTER waits.
type hostProbe struct {
	_       struct{} `cbor:",toarray"`
	Session wamp.ID
}

// hostReachable tells all routers that the host of a session has answered a hostProbe, or cannot be probed.
type hostReachable struct {
	_       struct{} `cbor:",toarray"`
	Session wamp.ID
}

func (*hostProbe) kind() MessageKind { return kindHostProbe }

func (*hostReachable) kind() MessageKind { return kindHostReachable }

// awaitedSession returns the session that the REGISTER a has to wait for, because it holds the procedure and may be dead. It
// returns 0 if there is none.
func (f *Failover) awaitedSession(a *pendingRegistration) wamp.ID {
	if namesake := f.pingOlderSessions(a); namesake != 0 {
		return namesake
	}
	holder := f.singleHolder(a)
	if holder == nil || a.callee.Forcing() {
		return 0
	}
	peer := f.m.Peer(holder.Member.ID)
	if peer != nil && peer.Protocol < member.SilenceProtocol {
		return 0
	}
	history := f.pingHistoryOf(holder.Session)
	if !history.hostReachableAt.Before(a.askedAt) {
		return 0
	}
	if f.m.Now.Sub(history.hostProbedAt) >= liveness.RepeatProbeAfter {
		history.hostProbedAt = f.m.Now
		if peer == nil {
			f.onHostProbe(holder.Session)
		} else {
			f.m.Send(peer, &hostProbe{Session: holder.Session})
		}
	}
	return holder.Session
}

// singleHolder returns the callee whose single registration is all that keeps the REGISTER a out, or nil. It ignores a callee
// whose router cannot be reached; see postponedrequests.go.
func (f *Failover) singleHolder(a *pendingRegistration) *registry.Entry {
	p, ok := f.m.Table.Find(a.key.Procedure())
	if !ok || p.Callees().Invoke != registry.Single {
		return nil
	}
	if d := f.m.Table.Declaration(p.Key); d != nil && !d.Override && d.Invoke != a.invoke {
		return nil
	}
	return p.Callees().Find(func(e *registry.Entry) bool { return e.Session != a.key.Session && !e.Left() && e.Member.Up.Load() })
}

// onHostProbe probes the host of a local session. A session that is ending gets no verdict: the REGISTER waits for its removal.
func (f *Failover) onHostProbe(session wamp.ID) {
	callee, local := calleeOf(f.sessionHandle(session))
	if !local || f.liveness.beingRemoved[session] {
		return
	}
	if f.m.Resume == nil {
		f.announceReachableHost(session)
		return
	}
	reachable := func() { f.m.Resume(func(m *Machine) { m.Failover.announceReachableHost(session) }) }
	f.m.Out.Callbacks = append(f.m.Out.Callbacks, func() {
		if !callee.ProbeHost(reachable) {
			reachable()
		}
	})
}

func (f *Failover) announceReachableHost(session wamp.ID) {
	f.onHostReachable(session)
	for _, p := range f.m.Peers {
		f.sendAboutSilence(p, &hostReachable{Session: session})
	}
}

func (f *Failover) onHostReachable(session wamp.ID) {
	history := f.liveness.histories[session]
	if history != nil {
		history.hostReachableAt = f.m.Now
		history.hostProbedAt = time.Time{} // a later REGISTER needs a verdict of its own
	}
}
