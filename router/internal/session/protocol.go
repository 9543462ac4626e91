package session

import (
	"fmt"
	"sync/atomic"

	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// Step is the action that a session takes for a received message.
type Step uint8

const (
	// Ignore means that the message is dropped, because it arrived too late to have an effect.
	Ignore Step = iota
	// Admit means that the message is HELLO. The router admits, challenges or refuses the client.
	Admit
	// Verify means that the message is AUTHENTICATE. The router checks this answer to its challenge.
	Verify
	// Handle means that the message is a request or an answer for the dealer or the broker.
	Handle
	// Continue means that the message is a CALL that continues an earlier progressive call. The dealer handles it.
	Continue
	// Farewell means that the client sent GOODBYE. The router ends the session and answers with GOODBYE.
	Farewell
	// Close means that the client answered the router's GOODBYE or aborted the session. The router closes the connection.
	Close
	// Suspend means that no message is available. The event loop resumes the session later.
	Suspend
)

// phase is the state of a session (WAMP basic profile, "Session Lifecycle").
type phase = uint32

const (
	opening        phase = iota // before HELLO
	authenticating              // the router checks the HELLO or AUTHENTICATE
	challenged                  // the router sent CHALLENGE and waits for AUTHENTICATE
	joined
	leaving // the router sent GOODBYE and waits for the client's
	closed
)

// Protocol is the router's side of the session state machine. Only one goroutine may call Receive. Any goroutine may read
// and change the phase.
type Protocol struct {
	// Features holds the features that the client announced. It is set before Joined is called.
	Features    Features
	phase       atomic.Uint32
	progressive progressiveCalls
}

// Violation is the error for a client that has violated the protocol. The router answers with ABORT and
// wamp.error.protocol_violation.
type Violation struct{ Message string }

func (v *Violation) Error() string { return v.Message }

func violation(format string, args ...any) error {
	return &Violation{Message: fmt.Sprintf(format, args...)}
}

// Receive returns the action for a message from the client, or a *Violation if the message is not allowed in the current
// phase.
func (p *Protocol) Receive(m *wamp.Message) (Step, error) {
	switch p.phase.Load() {
	case joined:
		return p.inSession(m)
	case opening:
		return p.inHandshake(m, wamp.Hello, Admit, opening, "HELLO: a session begins with HELLO")
	case challenged:
		return p.inHandshake(m, wamp.Authenticate, Verify, challenged, "AUTHENTICATE: answer the CHALLENGE first")
	case authenticating:
		return Ignore, violation("%s before the router answered", m.Type)
	case leaving:
		if m.Type == wamp.Goodbye || m.Type == wamp.Abort {
			return Close, nil
		}
	}
	return Ignore, nil
}

// inHandshake handles a message before the session is open. It returns the given step if m has the expected type, want. Any
// other type except ABORT and GOODBYE is a protocol violation.
func (p *Protocol) inHandshake(m *wamp.Message, want wamp.MessageType, step Step, from phase, why string) (Step, error) {
	switch m.Type {
	case want:
		if p.phase.CompareAndSwap(from, authenticating) {
			return step, nil
		}
		return Ignore, nil // another goroutine has closed the session
	case wamp.Abort, wamp.Goodbye:
		return Close, nil
	}
	return Ignore, violation("%s before %s", m.Type, why)
}

func (p *Protocol) inSession(m *wamp.Message) (Step, error) {
	switch m.Type {
	case wamp.Call:
		return p.call(m), nil
	case wamp.Publish, wamp.Subscribe, wamp.Unsubscribe, wamp.Register, wamp.Unregister, wamp.Yield, wamp.Cancel:
		return Handle, nil
	case wamp.Error:
		if m.Of != wamp.Invocation {
			return Ignore, violation("ERROR for a %s: a client can only fail an INVOCATION", m.Of)
		}
		return Handle, nil
	case wamp.Goodbye:
		return Farewell, nil
	case wamp.Abort:
		return Close, nil
	case wamp.Hello:
		return Ignore, violation("HELLO in a session that is already open: close it with GOODBYE first")
	}
	return Ignore, violation("%s is not a message that a client sends in an open session", m.Type)
}

// call returns Continue if m continues a progressive call, and Handle otherwise. It does not require the feature
// progressive_call_invocations, since some clients use that without announcing it.
func (p *Protocol) call(m *wamp.Message) Step {
	more := false
	// Skip parsing the options if they are too short to contain "progress", as in nearly every call.
	if len(m.Dict.Raw) > len("progress") {
		more, _ = m.Dict.Bool("progress")
	}
	if p.progressive.call(m.Request, more) {
		return Continue
	}
	return Handle
}

// Challenged records that the router sends CHALLENGE and expects AUTHENTICATE. It returns false if the session was closed in
// the meantime.
func (p *Protocol) Challenged() bool { return p.phase.CompareAndSwap(authenticating, challenged) }

// Joined opens the session. It returns false when the router closed it in the meantime.
func (p *Protocol) Joined() bool { return p.phase.CompareAndSwap(authenticating, joined) }

// Leaving records that the router is sending GOODBYE. It returns false if no session is open.
func (p *Protocol) Leaving() bool { return p.phase.CompareAndSwap(joined, leaving) }

// Violated closes an open session after a protocol violation. It returns false if no session is open.
func (p *Protocol) Violated() bool { return p.phase.CompareAndSwap(joined, closed) }

// GiveUp closes a session that is not open yet. It returns false when the session is open or has
// ended.
func (p *Protocol) GiveUp() bool {
	for {
		now := p.phase.Load()
		if now >= joined {
			return false
		}
		if p.phase.CompareAndSwap(now, closed) {
			return true
		}
	}
}

// Closed ends the session and returns its previous phase.
func (p *Protocol) Closed() (from phase) { return p.phase.Swap(closed) }

// Open reports whether the client has joined and the session has not begun to close.
func (p *Protocol) Open() bool { return p.phase.Load() == joined }
