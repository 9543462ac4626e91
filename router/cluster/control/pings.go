package control

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/wamp-operator/wamp-operator/router/cluster/internal/election"
	"github.com/wamp-operator/wamp-operator/router/cluster/registry"
	"github.com/wamp-operator/wamp-operator/router/internal/base/contract"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// The replica of a callee pings it when another replica asks, and answers when the callee has sent anything. A planned
// handover needs a recent answer of its successor. A holder whose lease runs out is pinged too, and its session ends if it
// stays silent. An older session of an instance that registers again is pinged so that a dead connection is noticed, but
// it is never ended for its name: it may be a busy process of the same pod.

const (
	// proofLife is how long an answer proves that a callee is alive. A ping is repeated after half of it.
	proofLife = 500 * time.Millisecond
	// proofMemory is how long the state of a session's pings is kept without use.
	proofMemory = 6 * time.Second
	// namesakeWait is how long a REGISTER with the policy single waits for a silent session of the same instance to end.
	// It exceeds the default of failover.unreachableAfter.
	namesakeWait = 4 * time.Second
	// maxNamesakes is how many older sessions of an instance one REGISTER pings.
	maxNamesakes = 4

	lapseReason = "the callee let its lease run out and did not answer a ping (failover.leaseDuration)"
)

// calleePing asks for a ping of a session at the receiver.
type calleePing struct {
	_       struct{} `cbor:",toarray"`
	Session wamp.ID
	// Unused is never set, and ignored. Members of link protocol 6 end a silent session for it.
	Unused bool
}

// calleeAlive answers a calleePing.
type calleeAlive struct {
	_       struct{} `cbor:",toarray"`
	Session wamp.ID
}

func (*calleePing) kind() MessageKind { return kindCalleePing }

func (*calleeAlive) kind() MessageKind { return kindCalleeAlive }

type pingState struct {
	proofs map[wamp.ID]*proof // by the session that was pinged from here
	pings  map[wamp.ID]*ping  // by the session here that has not answered yet
	// named has the sessions of each instance in the cluster, in the order of their arrival.
	named map[registry.Instance][]wamp.ID
}

func newPingState() pingState {
	return pingState{proofs: map[wamp.ID]*proof{}, pings: map[wamp.ID]*ping{}, named: map[registry.Instance][]wamp.ID{}}
}

// proof is the state of the pings of one session.
type proof struct {
	// unansweredSince is when the oldest ping without an answer was sent, or zero. sentAt is that of the latest.
	unansweredSince, sentAt time.Time
	answeredAt              time.Time
	usedAt                  time.Time
	// waiting are the elections that are woken at the answer.
	waiting map[election.Key]struct{}
}

// ping is a ping of a session here.
type ping struct {
	callee contract.Pingable
	askers []*Peer // nil for this member itself
	// dropAt is when the session ends unless it has answered, or zero.
	dropAt time.Time
}

func (m *Machine) proofOf(session wamp.ID) *proof {
	found := m.failover.liveness.proofs[session]
	if found == nil {
		found = &proof{waiting: map[election.Key]struct{}{}}
		m.failover.liveness.proofs[session] = found
	}
	found.usedAt = m.Now
	return found
}

// verdictOn returns what is known about a callee, and pings it if that is not recent. The election is woken when
// the answer arrives.
func (m *Machine) verdictOn(e *registry.Entry, key election.Key) election.Verdict {
	p := m.proofOf(e.Session)
	if p.unansweredSince.IsZero() && m.Now.Sub(p.answeredAt) >= proofLife/2 || m.Now.Sub(p.sentAt) >= election.PingWait {
		m.requestPing(e, p)
	}
	if !p.unansweredSince.IsZero() {
		p.waiting[key] = struct{}{}
	}
	switch {
	case m.provedAlive(e):
		return election.Alive
	case m.Now.Sub(p.unansweredSince) >= election.PingWait:
		return election.Silent
	}
	return election.Unproven
}

// provedAlive reports whether a callee has just answered a ping.
func (m *Machine) provedAlive(e *registry.Entry) bool {
	p := m.failover.liveness.proofs[e.Session]
	return p != nil && m.Now.Sub(p.answeredAt) < proofLife
}

func (m *Machine) requestPing(e *registry.Entry, p *proof) {
	p.sentAt = m.Now
	if p.unansweredSince.IsZero() {
		p.unansweredSince = m.Now
	}
	request := &calleePing{Session: e.Session}
	switch peer := m.Peer(e.Member.ID); {
	case peer == nil:
		m.onCalleePing(nil, request)
	case peer.supportsServices():
		m.Send(peer, request)
	default: // its release cannot tell
		m.onCalleeAlive(e.Session)
	}
}

func (m *Machine) onCalleePing(from *Peer, request *calleePing) {
	started := m.ping(request.Session)
	switch {
	case started == nil && m.sessionHandle(request.Session) != nil:
		m.answerPing(from, request.Session)
		return
	case started == nil:
		return
	case !slices.Contains(started.askers, from):
		started.askers = append(started.askers, from)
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
	pings := m.failover.liveness.pings
	if pings[session] != nil {
		return pings[session]
	}
	callee, ok := m.sessionHandle(session).(contract.Pingable)
	if !ok || m.Resume == nil {
		return nil
	}
	pings[session] = &ping{callee: callee}
	m.Out.Callbacks = append(m.Out.Callbacks, func() {
		answered := func() { m.Resume(func(m *Machine) { m.onPong(session, true) }) }
		if !callee.Probe(answered) {
			m.Resume(func(m *Machine) { m.onPong(session, false) })
		}
	})
	return pings[session]
}

// onPong handles that a session here has answered its ping, or cannot be pinged. Such a session gets the benefit of
// the doubt, except when its lease runs out: it has shown then that it can speak, and has stopped.
func (m *Machine) onPong(session wamp.ID, pinged bool) {
	defer m.EndStep()
	answered := m.failover.liveness.pings[session]
	if answered == nil {
		return
	}
	askers := answered.askers
	answered.askers = nil
	if pinged || answered.dropAt.IsZero() {
		delete(m.failover.liveness.pings, session)
	}
	for _, asker := range askers {
		m.answerPing(asker, session)
	}
}

func (m *Machine) answerPing(to *Peer, session wamp.ID) {
	if to == nil {
		m.onCalleeAlive(session)
		return
	}
	m.Send(to, &calleeAlive{Session: session})
}

func (m *Machine) onCalleeAlive(session wamp.ID) {
	p := m.failover.liveness.proofs[session]
	if p == nil {
		return
	}
	p.unansweredSince = time.Time{}
	p.answeredAt = m.Now
	byURI := func(a, b election.Key) int { return cmp.Or(cmp.Compare(a.URI, b.URI), cmp.Compare(a.Match, b.Match)) }
	for _, key := range slices.SortedFunc(maps.Keys(p.waiting), byURI) {
		m.election.Wake(key)
	}
	clear(p.waiting)
}

// expireProofs forgets the proofs that nothing needs, and ends the sessions that have been silent for too long.
func (m *Machine) expireProofs() {
	liveness := &m.failover.liveness
	for session, p := range liveness.proofs {
		if m.Now.Sub(p.usedAt) > proofMemory {
			delete(liveness.proofs, session)
		}
	}
	var overdue []wamp.ID
	for session, p := range liveness.pings {
		// After a pause of this process, the answer may be waiting in the socket.
		if !p.dropAt.IsZero() && !m.Now.Before(p.dropAt) && m.Now.Sub(m.failover.resumedAt) >= proofLife {
			overdue = append(overdue, session)
		}
	}
	slices.Sort(overdue)
	for _, session := range overdue {
		p := liveness.pings[session]
		delete(liveness.pings, session)
		m.setUnreachable(session, true) // other replicas report that as the cause of the take-over
		m.Out.Callbacks = append(m.Out.Callbacks, func() { p.callee.Drop(lapseReason) })
	}
}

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

// pingNamesakes pings the other sessions of the same instance that have the registration that a session asks for. It
// reports whether one of them may still turn out to be dead.
func (m *Machine) pingNamesakes(k registry.RecordKey, since time.Time) (undecided bool) {
	info, ok := m.Table.Sessions.Get(k.Session)
	if !ok {
		return false
	}
	p, ok := m.Table.Find(k.Procedure())
	if !ok {
		return false
	}
	instance, named := info.Instance()
	sessions := m.failover.liveness.named[instance]
	if !named || len(sessions) < 2 {
		return false
	}
	pinged := 0
	for _, session := range sessions {
		e := p.Callees().Find(func(e *registry.Entry) bool { return e.Session == session && !e.Left() })
		if e == nil || session == k.Session {
			continue
		}
		proof := m.proofOf(session)
		answered := !proof.answeredAt.Before(since.Add(-proofLife / 5))
		if !answered && proof.unansweredSince.IsZero() {
			m.requestPing(e, proof)
		}
		undecided = undecided || !proof.unansweredSince.IsZero() && m.Now.Sub(since) < namesakeWait
		pinged++
		if pinged == maxNamesakes {
			break
		}
	}
	return undecided
}

// awaitsNamesake pings the namesakes of an ask, and reports whether the ask should wait for the result. That is so for
// the policy single, where a dead session would cause a refusal.
func (m *Machine) awaitsNamesake(a *pendingAsk) bool {
	if !m.pingNamesakes(a.key, a.deadline.Add(-OwnerTimeout)) {
		return false
	}
	d := m.Table.Declaration(a.key.Procedure())
	if d != nil && d.Override {
		return d.Invoke == registry.Single
	}
	return a.invoke == registry.Single
}

// noteInput handles that a session here has sent a request, which answers its ping.
func (m *Machine) noteInput(session wamp.ID) {
	p := m.failover.liveness.pings[session]
	if p == nil {
		return
	}
	delete(m.failover.liveness.pings, session)
	for _, asker := range p.askers {
		m.answerPing(asker, session)
	}
}
