package session

import (
	"time"

	"github.com/wamp-operator/wamp-operator/router/transport"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// CallAdmitter is an optional interface of a Handler. It lets the session queue CALL messages in its inbox until the
// handler is ready for them.
type CallAdmitter interface {
	// CallReady reports whether Handle can accept a new CALL without blocking. After returning false, the handler must call
	// Session.Wake when that may have changed.
	CallReady(m *wamp.Message) bool
	// CallTimeout returns the timeout of a CALL, or 0.
	CallTimeout(m *wamp.Message) time.Duration
	// RefuseCall sends an ERROR for a CALL that will not be passed to Handle.
	RefuseCall(m *wamp.Message, uri, text string)
	// CallIsOpen reports whether the call with the given request id was handled and has no answer yet.
	CallIsOpen(request wamp.ID) bool
	// HasOpenInvocations reports whether the client has invocations to answer.
	HasOpenInvocations() bool
	// EndCalls ends the session's registrations, invocations and calls before Handler.Leave is called.
	EndCalls()
}

// CallWithdrawer is an optional interface of a Handler that refuses undelivered calls when the router ends the
// session.
type CallWithdrawer interface {
	// WithdrawCalls refuses the open calls that have certainly reached no callee, and marks them as not executed. It is
	// called from any goroutine, right before the router's GOODBYE, and must not end a session.
	WithdrawCalls()
}

// LeaseRenewer is an optional interface of a Handler that recognizes the renewals of a job's lease.
type LeaseRenewer interface {
	// IsLeaseRenewal reports whether m renews a lease that the session holds, and Handle can accept m now.
	IsLeaseRenewal(m *wamp.Message) bool
}

// FirstRequestObserver is an optional interface of a Handler that is notified before the session's first request.
type FirstRequestObserver interface {
	// BeforeFirstRequest is called before the first request is authorized or queued. It may be called again later.
	BeforeFirstRequest()
}

// OversizeObserver is a Handler that is notified when a message above the size limit is about to end the session.
type OversizeObserver interface {
	OnOversizedMessage(*transport.OversizeError)
}
