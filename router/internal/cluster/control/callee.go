package control

import (
	"errors"

	"github.com/wamp-operator/wamp-operator/internal/netio/liveness"
	"github.com/wamp-operator/wamp-operator/router/internal/failover/election"
	"github.com/wamp-operator/wamp-operator/router/internal/registry"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// Callee is a local session that registers procedures.
type Callee interface {
	election.Callee
	// Quiescing reports whether the session is about to end. It is true before its registrations are withdrawn.
	Quiescing() bool
	// Forcing reports whether the session is registering with force_reregister, and so removes a holder whether it lives or not.
	Forcing() bool
	// Probe pings the callee, and calls answered at its next input, which may never come. It reports false, and does
	// not call answered, if the callee cannot be pinged.
	Probe(answered func()) bool
	// ProbeHost probes the callee's host for a REGISTER that waits for its single procedure; see liveness.Watch.ProbeHost.
	ProbeHost(reachable func()) bool
	// NoteRival reports that another callee has registered one of the callee's procedures. It does not block.
	NoteRival()
	// NoteRegisterBlocked reports that the session's REGISTER of a procedure waits for the verdict on another session. It does
	// not block.
	NoteRegisterBlocked(match wamp.Match, uri string)
	// Drop ends the connection of a silent callee.
	Drop(why string)
	// SetLivenessDoubt sets the consequence if the callee leaves its current ping unanswered. It does not block.
	SetLivenessDoubt(liveness.SuspicionLevel)
}

// calleeOf returns the session behind the handle of a registration. It returns false for a session of another router.
func calleeOf(handle registry.CalleeHandle) (Callee, bool) {
	callee, ok := handle.(Callee)
	return callee, ok
}

// ErrQuiescing ends a REGISTER whose session is about to end. The client gets no answer, as if the request had crossed GOODBYE on
// the connection. After a refusal it could register at another router before its earlier registrations have ended here.
var ErrQuiescing = errors.New("the session is about to end")
