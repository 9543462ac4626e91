package session

import (
	"fmt"
	"sync/atomic"

	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// Step is what to do with a received message.
type Step uint8

const (
	// Ignore the message: it arrived too late to have an effect.
	Ignore Step = iota
	// Admit, challenge or refuse the client: the message is its HELLO.
	Admit
	// Verify the client's answer to the challenge: the message is AUTHENTICATE.
	Verify
	// Handle it: a request or an answer for dealer or broker.
	Handle
	// Continue is Handle for a CALL that brings a further piece of an earlier one.
	Continue
	// Farewell: the client sent GOODBYE; end the session, answer with GOODBYE and close.
	Farewell
	// Close the connection: the client answered the router's GOODBYE or aborted the session.
	Close
	// Suspend: there is no message, and the event loop resumes the session later.
	Suspend
)

// phase is the state of a session (WAMP basic profile, "Session Lifecycle").
type phase = uint32

const (
	opening    phase = iota // before HELLO
	deciding                // the router checks the HELLO or AUTHENTICATE
	challenged              // the router sent CHALLENGE and waits for AUTHENTICATE
	joined
	leaving // the router sent GOODBYE and waits for the client's
	closed
)

// Protocol is the router's side of the session state machine. Receive belongs to one
// goroutine; the phase may be changed and read from any.
type Protocol struct {
	// Features of the client, set before Joined.
	Features    Features
	phase       atomic.Uint32
	progressive progressiveCalls
}

// Violation is how a client violated the protocol. The answer is ABORT with
// wamp.error.protocol_violation.
type Violation struct{ Message string }

func (v *Violation) Error() string { return v.Message }

func violation(format string, args ...any) error {
	return &Violation{Message: fmt.Sprintf(format, args...)}
}

// Receive returns what to do with a message from the client, or how it violates the protocol.
func (p *Protocol) Receive(m *wamp.Message) (Step, error) {
	switch p.phase.Load() {
	case joined:
		return p.inSession(m)
	case opening:
		return p.before(m, wamp.Hello, Admit, opening, "HELLO: a session begins with HELLO")
	case challenged:
		return p.before(m, wamp.Authenticate, Verify, challenged, "AUTHENTICATE: answer the CHALLENGE first")
	case deciding:
		return Ignore, violation("%s before the router answered", m.Type)
	case leaving:
		if m.Type == wamp.Goodbye || m.Type == wamp.Abort {
			return Close, nil
		}
	}
	return Ignore, nil
}

// before handles a message before the session is open. Only one type is valid then.
func (p *Protocol) before(m *wamp.Message, want wamp.MessageType, step Step, from phase, why string) (Step, error) {
	switch m.Type {
	case want:
		if p.phase.CompareAndSwap(from, deciding) {
			return step, nil
		}
		return Ignore, nil // closed in the meantime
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

// call handles a CALL, which may be one of several with the same id. Progressive calls are accepted
// from clients that did not announce progressive call invocations, since some clients do not.
func (p *Protocol) call(m *wamp.Message) Step {
	more := false
	if len(m.Dict.Raw) > len("progress") { // cheap, and false for nearly every call
		more, _ = m.Dict.Bool("progress")
	}
	if p.progressive.call(m.Request, more) {
		return Continue
	}
	return Handle
}

// Challenged waits for AUTHENTICATE. It returns false when the session was closed in the meantime.
func (p *Protocol) Challenged() bool { return p.phase.CompareAndSwap(deciding, challenged) }

// Joined opens the session. It returns false when the router closed it in the meantime.
func (p *Protocol) Joined() bool { return p.phase.CompareAndSwap(deciding, joined) }

// Leaving begins the router's GOODBYE. It returns false when no session is open.
func (p *Protocol) Leaving() bool { return p.phase.CompareAndSwap(joined, leaving) }

// Violated closes an open session. It returns false when none is open.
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

// Open reports whether requests may be sent to the client.
func (p *Protocol) Open() bool { return p.phase.Load() == joined }
