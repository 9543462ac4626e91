package calls

import (
	"time"

	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// Callee and Caller are released, so they cannot get further methods. The interfaces here are the rest of the
// contract with package dealer. Other implementations work without them, with less.

// dealerCallee is what the dealer's callees add to Callee.
type dealerCallee interface {
	// Room returns how many more calls a registration takes now, or 0 and the error that Deliver would
	// return. The callee calls Realm.Ended when there may be more.
	Room(registration wamp.ID) (int, error)
	// OpenCalls returns how many calls of the session, and how many of its invocations, have no answer.
	OpenCalls() (calls, invocations int)
	// WhenResponsive calls f when the callee has answered a ping.
	WhenResponsive(f func())
}

// dealerCaller is what the dealer's callers add to Caller.
type dealerCaller interface {
	// Copy returns the payload if the caller keeps a copy of it anyway. It stays valid.
	Copy() (wamp.Payload, bool)
	// Waited records that the call has waited.
	Waited(uri string, details wamp.Dict, since time.Time)
	// TimeoutLeft returns Call.Timeout less the time that has passed.
	TimeoutLeft() uint32
	// Is reports whether the caller's session is this callee.
	Is(Callee) bool
}
