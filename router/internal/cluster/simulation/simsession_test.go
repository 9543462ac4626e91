package simulation

import (
	"fmt"
	"slices"
	"sync/atomic"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/internal/testing/judge"
	"github.com/wamp-operator/wamp-operator/router/auth"
	"github.com/wamp-operator/wamp-operator/router/internal/dealer"
	"github.com/wamp-operator/wamp-operator/router/internal/session"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// simSession is a client with its session at a router. It is also the session.Router and the session.Handler of that
// session.
type simSession struct {
	wamptest.Handler
	w      *simCluster
	node   *simNode
	id     wamp.ID
	conn   *simConn
	inbox  interface{ Waiting() int }
	dealer *dealer.Client
	record judge.Session
	// leaving reports that the client has closed its connection. record.Ended is set when the router reads that.
	leaving bool
	// caller reports that the session has made a call.
	caller bool
	// silence is zero unless the session has fallen silent.
	silence simSilence

	lastRequest wamp.ID
	// callees holds all registrations of the session. requests holds those with an unanswered REGISTER or UNREGISTER.
	callees  []*simCallee
	requests map[wamp.ID]*simCallee
	// calls holds the session's calls, by request id.
	calls map[wamp.ID]*simCall
	// invocations holds all invocations, indexed by request id minus one.
	invocations []*simInvocation
	// arrived has, for each router, the last call of this session that a callee there got without a wait.
	arrived map[*simNode]*simCall
}

var (
	simHello = encodeMessage(wamptest.Hello("realm1", wamp.MessagePack))
	// simAccess lets anonymous sessions call and register every procedure.
	simAccess = func() *atomic.Pointer[auth.Realm] {
		everything := v1alpha1.Permission{Match: v1alpha1.PatternPrefix, Allow: []v1alpha1.Action{v1alpha1.ActionCall, v1alpha1.ActionRegister}}
		var access atomic.Pointer[auth.Realm]
		access.Store(auth.Compile(&v1alpha1.WampRealm{Spec: v1alpha1.WampRealmSpec{
			Anonymous: &v1alpha1.AnonymousAccess{Role: "all"},
			Roles:     []v1alpha1.Role{{Name: "all", Permissions: []v1alpha1.Permission{everything}}},
		}}))
		return &access
	}()
)

// openSession opens a session at a router.
func (w *simCluster) openSession(n *simNode) *simSession {
	w.session++
	s := &simSession{
		w: w, node: n, id: w.session,
		requests: map[wamp.ID]*simCallee{}, calls: map[wamp.ID]*simCall{}, arrived: map[*simNode]*simCall{},
	}
	s.record.Of = s
	s.conn = &simConn{node: n, receive: s.receive, mayBlock: w.tight, next: &simMessage{bytes: simHello}}
	session.New(w.net.bubble.ctx, session.Config{Logger: w.net.logger}, s.conn).Run(s)
	w.sessions[n] = append(w.sessions[n], s)
	return s
}

func (s *simSession) String() string { return fmt.Sprintf("session %d at %s", s.id, s.node.id) }

// Join implements session.Router.
func (s *simSession) Join(joined *session.Session, _ session.Hello) (session.Handler, *session.Refusal) {
	s.inbox = joined
	s.Refuse = joined.Refuse
	joined.ID = s.id
	joined.Realm = "realm1"
	joined.Access = simAccess
	joined.Identity, _ = simAccess.Load().Admit(joined.JoinContext(), &auth.Attempt{Guest: "someone"})
	s.dealer = s.w.dealers[s.node].Join(joined)
	return s, nil
}

// Handle implements session.Handler.
func (s *simSession) Handle(m *wamp.Message) {
	if m.Type == wamp.Call {
		s.w.callOf(m.Payload).begin()
	}
	dispatch(s.dealer, m)
}

// dispatch passes a client's message to the dealer.
func dispatch(client *dealer.Client, m *wamp.Message) {
	switch m.Type {
	case wamp.Call:
		client.Call(m)
	case wamp.Cancel:
		client.Cancel(m)
	case wamp.Yield:
		client.Yield(m)
	case wamp.Error:
		client.Error(m)
	case wamp.Register:
		client.Register(m)
	case wamp.Unregister:
		client.Unregister(m)
	}
}

// Forget implements session.Handler.
func (s *simSession) Forget() { s.dealer.Forget() }

// Leave implements session.Handler.
func (s *simSession) Leave() {
	if !s.leaving {
		s.w.net.fail("the router has ended %v", s)
	}
	s.node.cluster.CloseSession(s.id)
	s.dealer.Leave()
}

func (s *simSession) newRequest() wamp.ID {
	s.lastRequest++
	return s.lastRequest
}

// receive handles a message of the router.
func (s *simSession) receive(m *wamp.Message) {
	switch {
	case m.Type == wamp.Welcome || s.w.net.failed != nil:
	case m.Type == wamp.Invocation:
		s.handleInvocation(m)
	case m.Type == wamp.Interrupt:
		s.invocations[m.Request-1].interrupt(m)
	case m.Type == wamp.Result || m.Type == wamp.Error && m.Of == wamp.Call:
		s.handleAnswer(m)
	case m.Type == wamp.Unregistered && m.Request == 0:
		given, _ := m.Dict.Uint("registration")
		s.registration(wamp.ID(given)).record.Unregistered = true
	case s.requests[m.Request] != nil:
		s.requests[m.Request].handleReply(m)
		delete(s.requests, m.Request)
	default:
		s.w.net.fail("%v got an unexpected %v %s", s, m.Type, m.URI)
	}
}

// registration returns the callee that got an id in REGISTERED, or nil.
func (s *simSession) registration(given wamp.ID) *simCallee {
	for _, c := range s.callees {
		if c.given == given {
			return c
		}
	}
	return nil
}

// close closes the connection.
func (s *simSession) close() {
	s.leaving = true
	s.conn.write(simMessage{needsStep: true, read: s.end})
}

// end records the end of the session, by its client or with its router.
func (s *simSession) end() {
	w := s.w
	w.net.note("%v ends", s)
	s.record.Ended = w.elapsed()
	for _, c := range s.callees {
		c.end()
	}
	for _, inv := range s.invocations {
		inv.end("")
	}
	w.sessions[s.node] = slices.DeleteFunc(w.sessions[s.node], func(other *simSession) bool { return other == s })
}
