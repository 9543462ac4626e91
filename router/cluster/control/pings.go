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
// stays silent. namesakes.go has the pings of the older sessions of an instance.

const (
	// proofLife is how long an answer proves that a callee is alive. A ping is repeated after half of it.
	proofLife = 500 * time.Millisecond
	// proofMemory is how long the state of a session's pings is kept without use.
	proofMemory = 6 * time.Second

	lapseReason = "the callee let its lease run out and did not answer a ping (failover.leaseDuration)"
)

// calleePing asks for a ping of a session at the receiver.
type calleePing struct {
	_       struct{} `cbor:",toarray"`
	Session wamp.ID
	// KeepsOut reports that another session of its instance is refused because of the policy single. Members of
	// release 0.5.0 neither set nor read it.
	KeepsOut bool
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
	// beingRemoved has the sessions here whose removal needs a further step.
	beingRemoved map[wamp.ID]bool
}

func newPingState() pingState {
	return pingState{
		proofs: map[wamp.ID]*proof{}, pings: map[wamp.ID]*ping{}, named: map[registry.Instance][]wamp.ID{}, beingRemoved: map[wamp.ID]bool{},
	}
}

// proof is the state of the pings of one session.
type proof struct {
	// unansweredSince is when the oldest ping without an answer was sent, or zero. sentAt is that of the latest.
	unansweredSince, sentAt time.Time
	answeredAt              time.Time
	usedAt                  time.Time
	// unregisteredAt is when a registration of the session was last removed.
	unregisteredAt time.Time
	// keepsOut is that of the latest ping.
	keepsOut bool
	// waiting are the elections that are woken at the answer.
	waiting map[election.Key]struct{}
}

// ping is a ping of a session here.
type ping struct {
	callee contract.Pingable
	askers []*Peer // nil for this member itself
	// dropAt is when the session ends unless it has answered, or zero.
	dropAt time.Time
	// keepsOut reports that a request had calleePing.KeepsOut. weighedAt is the last call of weighDoubt, or zero.
	keepsOut  bool
	weighedAt time.Time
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
		m.requestPing(e, p, false)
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

func (m *Machine) requestPing(e *registry.Entry, p *proof, keepsOut bool) {
	p.sentAt = m.Now
	p.keepsOut = keepsOut
	if p.unansweredSince.IsZero() {
		p.unansweredSince = m.Now
	}
	request := &calleePing{Session: e.Session, KeepsOut: keepsOut}
	peer := m.Peer(e.Member.ID)
	if peer == nil {
		m.onCalleePing(nil, request)
		return
	}
	m.Send(peer, request)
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
	started.keepsOut = started.keepsOut || request.KeepsOut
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
	answered.endDoubt()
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
	if m.failover.liveness.beingRemoved[session] {
		return // a closed connection cannot be pinged, and must not get the benefit of the doubt
	}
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
		m.weighDoubt(session, p)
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

// noteInput handles that a session here has sent a request, which answers its ping.
func (m *Machine) noteInput(session wamp.ID) {
	p := m.failover.liveness.pings[session]
	if p == nil {
		return
	}
	p.endDoubt()
	delete(m.failover.liveness.pings, session)
	for _, asker := range p.askers {
		m.answerPing(asker, session)
	}
}
