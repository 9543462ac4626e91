package client

import (
	"context"
	"fmt"
	"net"
	"sync"
	"sync/atomic"
	"time"

	"github.com/wamp-operator/wamp-operator/router/wamp"
)

const (
	// joinPatience is how long the client waits for WELCOME.
	joinPatience = 2 * time.Second
	// lingering is how long a client waits for answers after GOODBYE; a router closes the
	// connection sooner.
	lingering = 3 * time.Second
)

// Handler receives a session's incoming messages. It is called on the goroutine that reads the connection, so it must not block.
type Handler interface {
	// Invoked handles an INVOCATION, which must be answered with Session.Yield or Session.Fail. The arguments are valid until Invoked
	// returns.
	Invoked(s *Session, invocation wamp.ID, arguments []byte)
	// Received handles an event of a subscription.
	Received(s *Session, subscription wamp.ID, arguments []byte)
	// Revoked handles an UNREGISTERED that the client has not requested.
	Revoked(s *Session, registration wamp.ID)
}

// Session is one joined connection. Its methods may be called by any goroutine.
type Session struct {
	ID wamp.ID
	// Replica is the name of the router that the session is connected to.
	Replica string
	Handler Handler
	nc      net.Conn
	wake    chan struct{}
	// dismissed is closed when the router has sent GOODBYE. ended is closed when the connection is closed and all
	// requests have ended.
	dismissed, ended chan struct{}
	heard            atomic.Int64

	mu      sync.Mutex
	out     []byte
	last    wamp.ID
	open    map[wamp.ID]Receiver
	leaving bool // either side has sent GOODBYE
	over    bool
	why     error
}

// Join sends HELLO on a new connection, and waits for WELCOME.
func Join(ctx context.Context, nc net.Conn, replica, realm string, h Handler) (*Session, error) {
	s := &Session{
		Replica: replica, Handler: h, nc: nc, wake: make(chan struct{}, 1),
		dismissed: make(chan struct{}), ended: make(chan struct{}), open: map[wamp.ID]Receiver{},
	}
	deadline := time.Now().Add(joinPatience)
	if d, ok := ctx.Deadline(); ok && d.Before(deadline) {
		deadline = d
	}
	_ = nc.SetDeadline(deadline)
	p, err := open(nc, heardReader{s}, 1<<16)
	if err == nil {
		s.ID, err = p.join(realm, "", "", map[string]any{"shared_registration": true, "registration_revocation": true})
	}
	if err != nil {
		_ = nc.Close()
		return nil, fmt.Errorf("joining at %s: %w", replica, err)
	}
	_ = nc.SetDeadline(time.Time{})
	p.pong = s.pong
	go s.write()
	go s.read(p)
	return s, nil
}

// Dismissed returns a channel that is closed when the router has sent GOODBYE.
func (s *Session) Dismissed() <-chan struct{} { return s.dismissed }

// Ended returns a channel that is closed when the connection is closed and each request has had its Answer.
func (s *Session) Ended() <-chan struct{} { return s.ended }

// Heard returns the time of the last read, at which the session was certainly alive.
func (s *Session) Heard() time.Time { return time.Unix(0, s.heard.Load()) }

// Call calls a procedure. It returns false if the session has ended or the router has sent GOODBYE. In that case nothing is sent, and
// the receiver is not called.
func (s *Session) Call(procedure string, arguments []byte, r Receiver) bool {
	return s.request(&wamp.Message{Type: wamp.Call, URI: procedure, Payload: payload(arguments)}, r)
}

// Register registers a procedure with an invocation policy. It returns false in the same cases as Call.
func (s *Session) Register(procedure, policy string, r Receiver) bool {
	options := wamp.StartDict(wamp.MessagePack, nil)
	options.Str("invoke", policy)
	return s.request(&wamp.Message{Type: wamp.Register, URI: procedure, Dict: options.Dict()}, r)
}

// Unregister ends a registration. It returns false in the same cases as Call.
func (s *Session) Unregister(registration wamp.ID, r Receiver) bool {
	return s.request(&wamp.Message{Type: wamp.Unregister, ID: registration}, r)
}

// Subscribe subscribes to a topic. It returns false in the same cases as Call.
func (s *Session) Subscribe(topic string, r Receiver) bool {
	return s.request(&wamp.Message{Type: wamp.Subscribe, URI: topic}, r)
}

// Publish publishes an event without an acknowledgment. It returns false if the session has ended or is leaving.
func (s *Session) Publish(topic string, arguments []byte) bool {
	return s.request(&wamp.Message{Type: wamp.Publish, URI: topic, Payload: payload(arguments)}, nil)
}

// Yield answers an invocation.
func (s *Session) Yield(invocation wamp.ID, arguments []byte) {
	s.send(&wamp.Message{Type: wamp.Yield, Request: invocation, Payload: payload(arguments)})
}

// Fail answers an invocation with an error.
func (s *Session) Fail(invocation wamp.ID, uri string) {
	s.send(&wamp.Message{Type: wamp.Error, Of: wamp.Invocation, Request: invocation, URI: uri})
}

// Leave sends GOODBYE to end the session normally.
func (s *Session) Leave() {
	s.mu.Lock()
	s.leaving = true
	s.mu.Unlock()
	s.send(&wamp.Message{Type: wamp.Goodbye, URI: wamp.CloseNormal})
}

// Break closes the connection without a GOODBYE, like a client that crashes.
func (s *Session) Break() { _ = s.nc.Close() }

func payload(arguments []byte) wamp.Payload {
	return wamp.Payload{Format: wamp.MessagePack, Args: arguments}
}

func (s *Session) request(m *wamp.Message, r Receiver) bool {
	s.mu.Lock()
	if s.over || s.leaving {
		s.mu.Unlock()
		return false
	}
	s.last++
	m.Request = s.last
	if r != nil {
		s.open[m.Request] = r
	}
	s.out = appendFrame(s.out, m)
	s.mu.Unlock()
	s.flush()
	return true
}

func (s *Session) send(m *wamp.Message) {
	s.mu.Lock()
	s.out = appendFrame(s.out, m)
	s.mu.Unlock()
	s.flush()
}

func (s *Session) flush() {
	select {
	case s.wake <- struct{}{}:
	default:
	}
}
