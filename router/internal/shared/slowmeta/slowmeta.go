// Package slowmeta names the optional interfaces of dealer.MetaProcedures. That interface is released, and gains no method.
package slowmeta

import (
	"github.com/wamp-operator/wamp-operator/router/session"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// Procedures are dealer.MetaProcedures of which some answer later.
type Procedures interface {
	// Start begins a call that done answers. It reports false for a procedure that answers at once.
	Start(caller *session.Session, procedure string, p wamp.Payload, done func(wamp.Payload, error)) bool
}

// CancelableProcedures are dealer.MetaProcedures whose slow calls can be given up.
type CancelableProcedures interface {
	// StartCancelable is like Start. cancel is nil for a call that cannot be given up.
	StartCancelable(caller *session.Session, procedure string, p wamp.Payload, done func(wamp.Payload, error)) (cancel func(), started bool)
}
