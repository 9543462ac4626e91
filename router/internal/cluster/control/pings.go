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
	// hostProbedAt is when the latest unanswered hostProbe was sent, or zero. hostReachableAt is when the last one was answered.
	hostProbedAt, hostReachableAt time.Time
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

func (f *Failover) pingHistoryOf(session wamp.ID) *pingHistory {
	found := f.liveness.histories[session]
	if found == nil {
		found = &pingHistory{waitingElections: map[election.Key]struct{}{}}
		f.liveness.histories[session] = found
	}
	found.usedAt = f.m.Now
	return found
}

// livenessOf returns whether the callee e is known to be alive or silent, and pings it if its last answer is not recent.
// When the answer arrives, the failover election of the procedure or service key runs again.
func (f *Failover) livenessOf(e *registry.Entry, key election.Key) election.PingResult {
	p := f.pingHistoryOf(e.Session)
	if p.unansweredSince.IsZero() && f.m.Now.Sub(p.answeredAt) >= pongValidity/2 || f.m.Now.Sub(p.sentAt) >= election.PingWait {
		f.requestPing(e, p, false)
	}
	if !p.unansweredSince.IsZero() {
		p.waitingElections[key] = struct{}{}
	}
	switch {
	case f.provedAlive(e):
		return election.Alive
	case f.m.Now.Sub(p.unansweredSince) >= election.PingWait:
		return election.Silent
	}
	return election.PingPending
}

// provedAlive reports whether a callee has just answered a ping.
func (f *Failover) provedAlive(e *registry.Entry) bool {
	p := f.liveness.histories[e.Session]
	return p != nil && f.m.Now.Sub(p.answeredAt) < pongValidity
}

func (f *Failover) requestPing(e *registry.Entry, p *pingHistory, keepsOut bool) {
	p.sentAt = f.m.Now
	p.blocksRegister = keepsOut
	if p.unansweredSince.IsZero() {
		p.unansweredSince = f.m.Now
	}
	request := &calleePing{Session: e.Session, BlocksRegister: keepsOut}
	peer := f.m.Peer(e.Member.ID)
	if peer == nil {
		f.onCalleePing(nil, request)
		return
	}
	f.m.Send(peer, request)
}

func (f *Failover) onCalleePing(from *Peer, request *calleePing) {
	started := f.ping(request.Session)
	switch {
	case started == nil && f.sessionHandle(request.Session) != nil:
		f.answerPing(from, request.Session)
		return
	case started == nil:
		return
	case !slices.Contains(started.requesters, from):
		started.requesters = append(started.requesters, from)
	}
	started.blocksRegister = started.blocksRegister || request.BlocksRegister
}

// sessionHandle returns the handle of a session here that has a registration, or nil.
func (f *Failover) sessionHandle(session wamp.ID) registry.CalleeHandle {
	of := f.m.Own.sessions[session]
	if of == nil {
		return nil
	}
	for id := range of.registrations {
		if p, ok := f.m.Table.Procedures.Get(id); ok {
			return entryOf(p, f.m.Self, session).Handle
		}
	}
	return nil
}

// ping pings a local session, or returns its ping that is still unanswered. It returns nil if the session cannot be pinged.
func (f *Failover) ping(session wamp.ID) *ping {
	pings := f.liveness.pings
	if pings[session] != nil {
		return pings[session]
	}
	callee, ok := calleeOf(f.sessionHandle(session))
	if !ok || f.m.Resume == nil {
		return nil
	}
	pings[session] = &ping{callee: callee}
	f.m.Out.Callbacks = append(f.m.Out.Callbacks, func() {
		answered := func() { f.m.Resume(func(m *Machine) { m.Failover.onPong(session, true) }) }
		if !callee.Probe(answered) {
			f.m.Resume(func(m *Machine) { m.Failover.onPong(session, false) })
		}
	})
	return pings[session]
}

// onPong is called when a local session has answered its ping. It is also called, with pinged set to false, if the session
// cannot be pinged. Such a session is assumed to be alive, unless it has let its lease expire.
func (f *Failover) onPong(session wamp.ID, pinged bool) {
	defer f.m.EndStep()
	answered := f.liveness.pings[session]
	if answered == nil {
		return
	}
	answered.clearSuspicion()
	askers := answered.requesters
	answered.requesters = nil
	if pinged || answered.disconnectAt.IsZero() {
		delete(f.liveness.pings, session)
	}
	for _, asker := range askers {
		f.answerPing(asker, session)
	}
}

func (f *Failover) answerPing(to *Peer, session wamp.ID) {
	if f.liveness.beingRemoved[session] {
		return // a closed connection cannot be pinged, but must not be reported alive
	}
	if to == nil {
		f.onCalleeAlive(session)
		return
	}
	f.m.Send(to, &calleeAlive{Session: session})
}

func (f *Failover) onCalleeAlive(session wamp.ID) {
	p := f.liveness.histories[session]
	if p == nil {
		return
	}
	p.unansweredSince = time.Time{}
	p.answeredAt = f.m.Now
	byURI := func(a, b election.Key) int { return cmp.Or(cmp.Compare(a.URI, b.URI), cmp.Compare(a.Match, b.Match)) }
	for _, key := range slices.SortedFunc(maps.Keys(p.waitingElections), byURI) {
		f.election.Wake(key)
	}
	clear(p.waitingElections)
}

// expirePings deletes unused ping histories, and closes the local sessions that have not answered a ping by their deadline.
func (f *Failover) expirePings() {
	liveness := &f.liveness
	for session, p := range liveness.histories {
		if f.m.Now.Sub(p.usedAt) > pingHistoryTTL {
			delete(liveness.histories, session)
		}
	}
	var overdue []wamp.ID
	for session, p := range liveness.pings {
		f.updateSuspicion(session, p)
		// Close no session just after this process has resumed from a pause, because the answer to its ping may still be
		// unread in the socket.
		if !p.disconnectAt.IsZero() && !f.m.Now.Before(p.disconnectAt) && f.m.Now.Sub(f.resumedAt) >= pongValidity {
			overdue = append(overdue, session)
		}
	}
	slices.Sort(overdue)
	for _, session := range overdue {
		p := liveness.pings[session]
		delete(liveness.pings, session)
		f.setUnreachable(session, true) // so that other replicas report Unreachable as the cause of the failover
		f.m.Out.Callbacks = append(f.m.Out.Callbacks, func() { p.callee.Drop(leaseExpiredReason) })
	}
}

// countRequestAsPong treats a request from a local session as the answer to its pending ping, if there is one.
func (f *Failover) countRequestAsPong(session wamp.ID) {
	p := f.liveness.pings[session]
	if p == nil {
		return
	}
	p.clearSuspicion()
	delete(f.liveness.pings, session)
	for _, asker := range p.requesters {
		f.answerPing(asker, session)
	}
}
