package control

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/wamp-operator/wamp-operator/router/internal/failover/election"
	"github.com/wamp-operator/wamp-operator/router/internal/registry"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// A callee's router pings the callee when another router requests it, and answers when the callee has sent anything. A
// planned handover needs a recent answer from the successor. An active callee whose lease expires is pinged too, and its
// session is closed if it stays silent. oldersessions.go pings the older sessions of an instance.

const (
	// pongValidity is how long the answer to a ping proves that a callee is alive. The ping is repeated after half of that
	// time.
	pongValidity = 500 * time.Millisecond
	// pingHistoryTTL is how long an unused pingHistory is kept.
	pingHistoryTTL = 6 * time.Second

	leaseExpiredReason = "the callee let its lease run out and did not answer a ping (failover.leaseDuration)"
)

// calleePing asks the receiving router to ping one of its sessions.
type calleePing struct {
	_       struct{} `cbor:",toarray"`
	Session wamp.ID
	// BlocksRegister is true if the session holds a registration with the policy single, and so keeps another session with the
	// same instance name from registering.
	BlocksRegister bool
}

// calleeAlive answers a calleePing when the session has responded, or cannot be pinged.
type calleeAlive struct {
	_       struct{} `cbor:",toarray"`
	Session wamp.ID
}

func (*calleePing) kind() MessageKind { return kindCalleePing }

func (*calleeAlive) kind() MessageKind { return kindCalleeAlive }

type pingState struct {
	histories map[wamp.ID]*pingHistory // the sessions whose pings this router has requested
	pings     map[wamp.ID]*ping        // the local sessions with an unanswered ping
	// sessionsByInstance maps each instance in the cluster to its sessions, oldest first.
	sessionsByInstance map[registry.Instance][]wamp.ID
	// beingRemoved is the set of local sessions whose many registry records are being removed in batches.
	beingRemoved map[wamp.ID]bool
}

func newPingState() pingState {
	return pingState{
		histories: map[wamp.ID]*pingHistory{}, pings: map[wamp.ID]*ping{}, sessionsByInstance: map[registry.Instance][]wamp.ID{}, beingRemoved: map[wamp.ID]bool{},
	}
}

// pingHistory records the pings that this router has requested for one session at any router, and their answers.
type pingHistory struct {
	// unansweredSince is when the oldest unanswered ping was sent, or zero. sentAt is when the latest ping was sent.
	unansweredSince, sentAt time.Time
	answeredAt              time.Time
	usedAt                  time.Time
	// unregisteredAt is when a registration of the session was last removed.
	unregisteredAt time.Time
	// blocksRegister is true if, at the latest ping request, the session blocked a REGISTER by another session of its
	// instance.
	blocksRegister bool
	// waitingElections is the set of procedures and services whose failover election runs again when the session answers.
	waitingElections map[election.Key]struct{}
}

// ping is an unanswered ping of a local session.
type ping struct {
	callee     Callee
	requesters []*Peer // the routers that wait for the result; a nil entry is this router
	// disconnectAt is when the session ends unless it has answered, or zero.
	disconnectAt time.Time
	// blocksRegister is true if any request for this ping said that the session blocks a REGISTER by another session of its
	// instance. evaluatedAt is when the consequences of the missing answer were last evaluated, or zero.
	blocksRegister bool
	evaluatedAt    time.Time
}

func (m *Machine) pingHistoryOf(session wamp.ID) *pingHistory {
	found := m.failover.liveness.histories[session]
	if found == nil {
		found = &pingHistory{waitingElections: map[election.Key]struct{}{}}
		m.failover.liveness.histories[session] = found
	}
	found.usedAt = m.Now
	return found
}

// livenessOf returns whether the callee e is known to be alive or silent, and pings it if its last answer is not recent.
// When the answer arrives, the failover election of the procedure or service key runs again.
func (m *Machine) livenessOf(e *registry.Entry, key election.Key) election.PingResult {
	p := m.pingHistoryOf(e.Session)
	if p.unansweredSince.IsZero() && m.Now.Sub(p.answeredAt) >= pongValidity/2 || m.Now.Sub(p.sentAt) >= election.PingWait {
		m.requestPing(e, p, false)
	}
	if !p.unansweredSince.IsZero() {
		p.waitingElections[key] = struct{}{}
	}
	switch {
	case m.provedAlive(e):
		return election.Alive
	case m.Now.Sub(p.unansweredSince) >= election.PingWait:
		return election.Silent
	}
	return election.PingPending
}

// provedAlive reports whether a callee has just answered a ping.
func (m *Machine) provedAlive(e *registry.Entry) bool {
	p := m.failover.liveness.histories[e.Session]
	return p != nil && m.Now.Sub(p.answeredAt) < pongValidity
}

func (m *Machine) requestPing(e *registry.Entry, p *pingHistory, keepsOut bool) {
	p.sentAt = m.Now
	p.blocksRegister = keepsOut
	if p.unansweredSince.IsZero() {
		p.unansweredSince = m.Now
	}
	request := &calleePing{Session: e.Session, BlocksRegister: keepsOut}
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
	case !slices.Contains(started.requesters, from):
		started.requesters = append(started.requesters, from)
	}
	started.blocksRegister = started.blocksRegister || request.BlocksRegister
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

// ping pings a local session, or returns its ping that is still unanswered. It returns nil if the session cannot be pinged.
func (m *Machine) ping(session wamp.ID) *ping {
	pings := m.failover.liveness.pings
	if pings[session] != nil {
		return pings[session]
	}
	callee, ok := m.sessionHandle(session).(Callee)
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

// onPong is called when a local session has answered its ping. It is also called, with pinged set to false, if the session
// cannot be pinged. Such a session is assumed to be alive, unless it has let its lease expire.
func (m *Machine) onPong(session wamp.ID, pinged bool) {
	defer m.EndStep()
	answered := m.failover.liveness.pings[session]
	if answered == nil {
		return
	}
	answered.clearSuspicion()
	askers := answered.requesters
	answered.requesters = nil
	if pinged || answered.disconnectAt.IsZero() {
		delete(m.failover.liveness.pings, session)
	}
	for _, asker := range askers {
		m.answerPing(asker, session)
	}
}

func (m *Machine) answerPing(to *Peer, session wamp.ID) {
	if m.failover.liveness.beingRemoved[session] {
		return // a closed connection cannot be pinged, but must not be reported alive
	}
	if to == nil {
		m.onCalleeAlive(session)
		return
	}
	m.Send(to, &calleeAlive{Session: session})
}

func (m *Machine) onCalleeAlive(session wamp.ID) {
	p := m.failover.liveness.histories[session]
	if p == nil {
		return
	}
	p.unansweredSince = time.Time{}
	p.answeredAt = m.Now
	byURI := func(a, b election.Key) int { return cmp.Or(cmp.Compare(a.URI, b.URI), cmp.Compare(a.Match, b.Match)) }
	for _, key := range slices.SortedFunc(maps.Keys(p.waitingElections), byURI) {
		m.election.Wake(key)
	}
	clear(p.waitingElections)
}

// expirePings deletes unused ping histories, and closes the local sessions that have not answered a ping by their deadline.
func (m *Machine) expirePings() {
	liveness := &m.failover.liveness
	for session, p := range liveness.histories {
		if m.Now.Sub(p.usedAt) > pingHistoryTTL {
			delete(liveness.histories, session)
		}
	}
	var overdue []wamp.ID
	for session, p := range liveness.pings {
		m.updateSuspicion(session, p)
		// Close no session just after this process has resumed from a pause, because the answer to its ping may still be
		// unread in the socket.
		if !p.disconnectAt.IsZero() && !m.Now.Before(p.disconnectAt) && m.Now.Sub(m.failover.resumedAt) >= pongValidity {
			overdue = append(overdue, session)
		}
	}
	slices.Sort(overdue)
	for _, session := range overdue {
		p := liveness.pings[session]
		delete(liveness.pings, session)
		m.setUnreachable(session, true) // so that other replicas report Unreachable as the cause of the failover
		m.Out.Callbacks = append(m.Out.Callbacks, func() { p.callee.Drop(leaseExpiredReason) })
	}
}

// countRequestAsPong treats a request from a local session as the answer to its pending ping, if there is one.
func (m *Machine) countRequestAsPong(session wamp.ID) {
	p := m.failover.liveness.pings[session]
	if p == nil {
		return
	}
	p.clearSuspicion()
	delete(m.failover.liveness.pings, session)
	for _, asker := range p.requesters {
		m.answerPing(asker, session)
	}
}
