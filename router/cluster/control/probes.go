package control

import (
	"fmt"
	"slices"
	"time"

	"github.com/wamp-operator/wamp-operator/router/cluster/registry"
	"github.com/wamp-operator/wamp-operator/router/internal/base/handover"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// A probe asks the replica of a callee to ping it, and is answered when the callee has sent anything. Probes have
// three uses. A planned change needs a recent answer of its successor. A session whose instance has registered in
// another session, a possible ghost, ends if it stays silent. So does a holder whose lease runs out.

const (
	// probeWait is how long a standby may take to answer before it counts as silent.
	probeWait = 2 * time.Second
	// proofLife is how long an answer proves that a callee is alive. A probe is repeated after half of it.
	proofLife = 500 * time.Millisecond
	// ghostWait is how long a session whose instance has returned may stay silent.
	ghostWait = 3 * time.Second
	// maxGhosts is how many older sessions of an instance one REGISTER probes.
	maxGhosts = 4
)

// calleeProbe asks for a ping of a session at the receiver. With Ghost, the session ends if it stays silent.
type calleeProbe struct {
	_       struct{} `cbor:",toarray"`
	Session wamp.ID
	Ghost   bool
}

// calleeAlive answers a calleeProbe.
type calleeAlive struct {
	_       struct{} `cbor:",toarray"`
	Session wamp.ID
}

func (*calleeProbe) kind() MessageKind { return kindCalleeProbe }

func (*calleeAlive) kind() MessageKind { return kindCalleeAlive }

type probeState struct {
	proofs map[wamp.ID]*proof // by the session that was probed from here
	pings  map[wamp.ID]*ping  // by the session here that has not answered yet
	// named has the sessions of each instance in the cluster, in the order of their arrival.
	named map[registry.Instance][]wamp.ID
}

func newProbeState() probeState {
	return probeState{proofs: map[wamp.ID]*proof{}, pings: map[wamp.ID]*ping{}, named: map[registry.Instance][]wamp.ID{}}
}

// proof is the state of the probes of one session.
type proof struct {
	// unansweredSince is when the oldest probe without an answer was sent, or zero. sentAt is that of the latest.
	unansweredSince, sentAt time.Time
	answeredAt              time.Time
	usedAt                  time.Time
	// ghostSince is when the session was last probed as a ghost.
	ghostSince time.Time
	// waiting are the procedures that are reconciled at the answer.
	waiting map[wamp.ID]struct{}
}

// ping is a ping of a session here.
type ping struct {
	prober handover.Prober
	askers []*Peer // nil for this member itself
	// dropAt is when the session ends unless it has answered, or zero. why is the reason then.
	dropAt time.Time
	why    string
	ghost  bool
}

// verdict is what probes have shown about a callee.
type verdict uint8

const (
	unproven verdict = iota
	alive
	silent
)

func (m *Machine) proofOf(session wamp.ID) *proof {
	found := m.failover.probes.proofs[session]
	if found == nil {
		found = &proof{waiting: map[wamp.ID]struct{}{}}
		m.failover.probes.proofs[session] = found
	}
	found.usedAt = m.Now
	return found
}

// probe returns what is known about a callee, and probes it if that is not recent. The procedure is reconciled when
// the answer arrives.
func (m *Machine) probe(e *registry.Entry, procedure wamp.ID) verdict {
	p := m.proofOf(e.Session)
	if p.unansweredSince.IsZero() && m.Now.Sub(p.answeredAt) >= proofLife/2 || m.Now.Sub(p.sentAt) >= probeWait {
		m.sendProbe(e, p, false)
	}
	if !p.unansweredSince.IsZero() {
		p.waiting[procedure] = struct{}{}
	}
	switch {
	case m.provedAlive(e):
		return alive
	case m.Now.Sub(p.unansweredSince) >= probeWait:
		return silent
	}
	return unproven
}

// provedAlive reports whether a callee has just answered a probe.
func (m *Machine) provedAlive(e *registry.Entry) bool {
	p := m.failover.probes.proofs[e.Session]
	return p != nil && m.Now.Sub(p.answeredAt) < proofLife
}

func (m *Machine) sendProbe(e *registry.Entry, p *proof, ghost bool) {
	p.sentAt = m.Now
	if p.unansweredSince.IsZero() {
		p.unansweredSince = m.Now
	}
	request := &calleeProbe{Session: e.Session, Ghost: ghost}
	switch peer := m.Peer(e.Member.ID); {
	case peer == nil:
		m.onCalleeProbe(nil, request)
	case peer.supportsServices():
		m.Send(peer, request)
	default: // its release cannot tell
		m.onCalleeAlive(e.Session)
	}
}

func (m *Machine) onCalleeProbe(from *Peer, request *calleeProbe) {
	started := m.ping(request.Session)
	switch {
	case started == nil && m.sessionHandle(request.Session) != nil:
		m.answerProbe(from, request.Session)
		return
	case started == nil:
		return
	case !slices.Contains(started.askers, from):
		started.askers = append(started.askers, from)
	}
	if request.Ghost && !started.ghost {
		started.ghost = true
		started.dropAt = m.Now.Add(ghostWait)
		started.why = fmt.Sprintf("its instance has registered in another session, and it did not answer a ping within %v", ghostWait)
	}
}

// sessionHandle returns the handle of a session here that has a registration, or nil.
func (m *Machine) sessionHandle(session wamp.ID) registry.CalleeHandle {
	of := m.Own.sessions[session]
	if of == nil {
		return nil
	}
	for id := range of.registrations {
		if p, ok := m.Table.Procedures.Get(id); ok {
			return entryOf(p, m.Self, session).Handle
		}
	}
	return nil
}

// ping pings a session here, unless a ping is unanswered. It returns nil if the connection cannot be checked.
func (m *Machine) ping(session wamp.ID) *ping {
	pings := m.failover.probes.pings
	if pings[session] != nil {
		return pings[session]
	}
	prober, ok := m.sessionHandle(session).(handover.Prober)
	if !ok || m.Resume == nil {
		return nil
	}
	pings[session] = &ping{prober: prober}
	m.Out.Callbacks = append(m.Out.Callbacks, func() {
		answered := func() { m.Resume(func(m *Machine) { m.onPong(session, true) }) }
		if !prober.Probe(answered) {
			m.Resume(func(m *Machine) { m.onPong(session, false) })
		}
	})
	return pings[session]
}

// onPong handles that a session here has answered its ping, or cannot be pinged. Such a session gets the benefit of
// the doubt, except when its lease runs out: it has shown then that it can speak, and has stopped.
func (m *Machine) onPong(session wamp.ID, pinged bool) {
	defer m.EndStep()
	answered := m.failover.probes.pings[session]
	if answered == nil {
		return
	}
	askers := answered.askers
	answered.askers = nil
	if pinged || answered.ghost || answered.dropAt.IsZero() {
		delete(m.failover.probes.pings, session)
	}
	for _, asker := range askers {
		m.answerProbe(asker, session)
	}
}

func (m *Machine) answerProbe(to *Peer, session wamp.ID) {
	if to == nil {
		m.onCalleeAlive(session)
		return
	}
	m.Send(to, &calleeAlive{Session: session})
}

func (m *Machine) onCalleeAlive(session wamp.ID) {
	p := m.failover.probes.proofs[session]
	if p == nil {
		return
	}
	p.unansweredSince = time.Time{}
	p.answeredAt = m.Now
	for id := range p.waiting {
		m.failover.dirty[id] = struct{}{}
	}
	clear(p.waiting)
}

// expireProofs forgets the proofs that nothing needs, and ends the sessions that have been silent for too long.
func (m *Machine) expireProofs() {
	probes := &m.failover.probes
	for session, p := range probes.proofs {
		if m.Now.Sub(p.usedAt) > 2*ghostWait {
			delete(probes.proofs, session)
		}
	}
	var overdue []wamp.ID
	for session, p := range probes.pings {
		// After a pause of this process, the answer may be waiting in the socket.
		if !p.dropAt.IsZero() && !m.Now.Before(p.dropAt) && m.Now.Sub(m.failover.resumedAt) >= proofLife {
			overdue = append(overdue, session)
		}
	}
	slices.Sort(overdue)
	for _, session := range overdue {
		p := probes.pings[session]
		delete(probes.pings, session)
		if p.ghost {
			m.failover.endings[session] = endingGhost
		}
		m.setUnreachable(session, true) // other replicas report that as the cause of the take-over
		m.Out.Callbacks = append(m.Out.Callbacks, func() { p.prober.Drop(p.why) })
	}
}

// noteSession adds a session to those of its instance, or removes it.
func (m *Machine) noteSession(info *registry.SessionInfo, added bool) {
	f := &m.failover
	if !added && info.Member == m.Self {
		delete(f.probes.pings, info.Session)
		delete(f.endings, info.Session)
		delete(f.closing, info.Session)
	}
	instance, named := info.Instance()
	if !named {
		return
	}
	sessions := slices.DeleteFunc(f.probes.named[instance], func(session wamp.ID) bool { return session == info.Session })
	if added {
		// Sessions that share a name in large numbers are no ghosts of each other.
		sessions = append(sessions[max(0, len(sessions)-4*maxGhosts):], info.Session)
	}
	f.probes.named[instance] = sessions
	if len(sessions) == 0 {
		delete(f.probes.named, instance)
	}
}

// probeGhosts probes the other sessions of the same instance that have the registration that a session asks for. It
// reports whether one of them may still turn out to be a ghost.
func (m *Machine) probeGhosts(k registry.RecordKey, since time.Time) (undecided bool) {
	info, ok := m.Table.Sessions.Get(k.Session)
	if !ok {
		return false
	}
	p, ok := m.Table.Find(k.Procedure())
	if !ok {
		return false
	}
	instance, named := info.Instance()
	sessions := m.failover.probes.named[instance]
	if !named || len(sessions) < 2 {
		return false
	}
	probed := 0
	for _, session := range sessions {
		e := p.Callees().Find(func(e *registry.Entry) bool { return e.Session == session && !e.Left() })
		if e == nil || session == k.Session {
			continue
		}
		proof := m.proofOf(session)
		answered := !proof.answeredAt.Before(since.Add(-proofLife / 5))
		if !answered && (proof.ghostSince.IsZero() || proof.answeredAt.After(proof.ghostSince) || m.Now.Sub(proof.ghostSince) > 2*ghostWait) {
			proof.ghostSince = m.Now
			m.sendProbe(e, proof, true)
		}
		undecided = undecided || !proof.unansweredSince.IsZero() && m.Now.Sub(since) < ghostWait+AckTimeout
		probed++
		if probed == maxGhosts {
			break
		}
	}
	return undecided
}

// awaitsGhost probes the ghosts of an ask, and reports whether the ask should wait for the result. That is so for
// the policy single, where the ghost would cause a refusal.
func (m *Machine) awaitsGhost(a *pendingAsk) bool {
	if !m.probeGhosts(a.key, a.deadline.Add(-OwnerTimeout)) {
		return false
	}
	d := m.Table.Declaration(a.key.Procedure())
	if d != nil && d.Override {
		return d.Invoke == registry.Single
	}
	return a.invoke == registry.Single
}

// noteInput handles that a session here with an unanswered ping has sent a request.
func (m *Machine) noteInput(session wamp.ID, p *ping) {
	delete(m.failover.probes.pings, session)
	for _, asker := range p.askers {
		m.answerProbe(asker, session)
	}
}
