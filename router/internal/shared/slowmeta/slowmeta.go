// Package slowmeta defines the optional interfaces with which a dealer.MetaProcedures answers calls asynchronously. They are
// separate because dealer.MetaProcedures is released, and so cannot gain methods.
package slowmeta

import (
	"github.com/wamp-operator/wamp-operator/router/session"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// Procedures is a dealer.MetaProcedures that answers some procedures asynchronously.
type Procedures interface {
	// Start begins an asynchronous call, and later passes its result to done. It returns false if procedure is answered
	// synchronously.
	Start(caller *session.Session, procedure string, p wamp.Payload, done func(wamp.Payload, error)) bool
}

// CancelableProcedures is a dealer.MetaProcedures whose asynchronous calls can be canceled.
type CancelableProcedures interface {
	// StartCancelable begins an asynchronous call of a meta procedure, and later passes its result to done. cancel cancels
	// the call, and is nil if that is not possible. started is false if procedure is answered synchronously.
	StartCancelable(caller *session.Session, procedure string, p wamp.Payload, done func(wamp.Payload, error)) (cancel func(), started bool)
}
