package control

import (
	"errors"

	"github.com/wamp-operator/wamp-operator/internal/netio/liveness"
	"github.com/wamp-operator/wamp-operator/router/internal/failover/election"
)

// Callee is a local session that registers procedures.
type Callee interface {
	election.Callee
	// Quiescing reports whether the session is about to end. It is true before its registrations are withdrawn.
	Quiescing() bool
	// Probe pings the callee, and calls answered at its next input, which may never come. It reports false, and does
	// not call answered, if the callee cannot be pinged.
	Probe(answered func()) bool
	// Drop ends the connection of a silent callee.
	Drop(why string)
	// SetLivenessDoubt sets the consequence if the callee leaves its current ping unanswered. It does not block.
	SetLivenessDoubt(liveness.SuspicionLevel)
}

// ErrQuiescing ends a REGISTER whose session is about to end. The client gets no answer, as if the request had crossed GOODBYE on
// the connection. After a refusal it could register at another router before its earlier registrations have ended here.
var ErrQuiescing = errors.New("the session is about to end")
