package servicetest

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// retryAfter is how long a client waits before it repeats a request that was refused.
const retryAfter = 250 * time.Millisecond

// session is a WAMP session that never blocks. It implements Client.
type session struct {
	w      *World
	name   string
	number int
	login  Login
	// conn is nil before connect. It stays set after the session has ended.
	conn Conn
	// open is true from WELCOME until the session ends, and closed is true from then on.
	open, closed bool

	lastRequest wamp.ID
	replies     map[wamp.ID]func(*wamp.Message)
	// joined and unrequested may be nil. unrequested gets invocations, interruptions, notices and revocations.
	joined      func()
	unrequested func(*wamp.Message)
	ended       func()
}

func (w *World) newSession(name string) *session {
	w.sessions++
	return &session{w: w, name: name, number: w.sessions, replies: map[wamp.ID]func(*wamp.Message){}}
}

func (s *session) String() string { return fmt.Sprintf("%s#%d", s.name, s.number) }

// connect retries until a ready router accepts the session.
func (s *session) connect(instance string) {
	conn, ok := s.w.driver.Connect(instance, s)
	if !ok {
		s.w.driver.After(retryAfter, func() { s.connect(instance) })
		return
	}
	s.conn = conn
}

// Login implements Client.
func (s *session) Login() Login { return s.login }

// Receive implements Client.
func (s *session) Receive(m *wamp.Message) {
	switch {
	case s.closed:
	case m.Type == wamp.Welcome:
		s.open = true
		if s.joined != nil {
			s.joined()
		}
	case m.Type == wamp.Goodbye, m.Type == wamp.Abort:
		s.w.driver.Logf("%v gets %v %s", s, m.Type, m.URI)
		s.close()
	case m.Type == wamp.Invocation, m.Type == wamp.Interrupt, m.Type == wamp.Event, m.Type == wamp.Unregistered && m.Request == 0:
		s.unrequested(m)
	case s.replies[m.Request] == nil:
		s.w.driver.Failf("%v got %v for the request %d, which is not open", s, m.Type, m.Request)
	default:
		reply := s.replies[m.Request]
		delete(s.replies, m.Request)
		reply(m)
	}
}

// close drops the connection.
func (s *session) close() {
	if s.conn != nil && !s.closed {
		s.conn.Close()
		s.Ended()
	}
}

// Ended implements Client.
func (s *session) Ended() {
	if s.closed {
		return
	}
	s.w.driver.Logf("%v ends", s)
	s.closed = true
	s.open = false
	for _, request := range slices.Sorted(maps.Keys(s.replies)) {
		s.replies[request](nil)
	}
	s.ended()
}

// request sends a request. reply gets the answer, or nil if the session has ended without one.
func (s *session) request(m *wamp.Message, reply func(*wamp.Message)) {
	if !s.open {
		reply(nil)
		return
	}
	s.lastRequest++
	m.Request = s.lastRequest
	s.replies[m.Request] = reply
	s.conn.Send(m)
}

func (s *session) call(uri string, args []any, kwargs map[string]any, reply func(*wamp.Message)) {
	s.request(&wamp.Message{Type: wamp.Call, URI: uri, Payload: wamp.MustPayload(wamp.MessagePack, args, kwargs)}, reply)
}

// after calls f later, if the session is still open then.
func (s *session) after(d time.Duration, f func()) {
	s.w.driver.After(d, func() {
		if s.open {
			f()
		}
	})
}

// arguments returns the arguments of a message. A payload that cannot be decoded has none.
func arguments(m *wamp.Message) []any {
	args, _, _ := m.Payload.Decode()
	return args
}

func number(decoded any) uint64 {
	switch n := decoded.(type) {
	case int64:
		return uint64(n)
	case uint64:
		return n
	}
	return 0
}

// outcome describes the answer to a request, which is nil if the session has ended.
func outcome(m *wamp.Message) string {
	if m == nil {
		return "the session has ended"
	}
	return fmt.Sprint(m.Type, " ", m.URI, " ", arguments(m))
}
