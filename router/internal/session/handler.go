package session

import (
	"time"

	"github.com/wamp-operator/wamp-operator/router/transport"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// Router authenticates clients, and provides the Handler of each admitted session.
type Router interface {
	// Join handles a HELLO, and returns a Handler or a *Refusal. To admit the client, it sets the session's ID, Realm,
	// Identity and Access. It runs on the goroutine that reads the connection. It may block until Session.JoinContext ends,
	// for example to challenge the client with Session.Challenge or to call authenticators.
	Join(s *Session, hello Hello) (Handler, *Refusal)
}

// Handler handles the messages of one session in dealer and broker. Its methods are called from the goroutine that reads the
// connection, unless their comments say otherwise.
type Handler interface {
	transport.RatePolicy

	// BeforeFirstRequest is called before the first request is authorized or queued. It may be called again later.
	BeforeFirstRequest()
	// Handle handles one valid message. The message aliases the connection's read buffer: it is
	// valid only during the call.
	Handle(m *wamp.Message)
	// Forget is called after a large message and when the client is quiet, to drop all references to
	// the read buffer.
	Forget()

	// CallReady reports whether Handle can accept a new CALL without blocking. Until it can, the session queues the CALL in
	// its inbox. After returning false, the handler must call Session.Wake when that may have changed.
	CallReady(m *wamp.Message) bool
	// CallTimeout returns the timeout of a CALL, or 0.
	CallTimeout(m *wamp.Message) time.Duration
	// RefuseCall sends an ERROR for a CALL that will not be passed to Handle.
	RefuseCall(m *wamp.Message, uri, text string)
	// CallIsOpen reports whether the call with the given request id was handled and has no answer yet.
	CallIsOpen(request wamp.ID) bool
	// OpenCalls returns how many calls of the client have no answer. It is called from any goroutine.
	OpenCalls() int
	// HasOpenInvocations reports whether the client has invocations to answer.
	HasOpenInvocations() bool
	// IsLeaseRenewal reports whether m renews a lease that the session holds, and Handle can accept m now.
	IsLeaseRenewal(m *wamp.Message) bool
	// TokenExpiry returns when the client's newest token expires, or the zero time if it has none.
	TokenExpiry() time.Time

	// PrepareSubscribe starts the subscription of a SUBSCRIBE that is queued behind other requests. As a result, many
	// alternating SUBSCRIBEs and PUBLISHes wait for the other routers only once. Handle later gets the message in its normal
	// order, and no answer may be sent before that. m is valid only during the call.
	PrepareSubscribe(m *wamp.Message)
	// PublishRefused is called when a publication is refused because of its content, and its
	// publisher did not request an acknowledgement.
	PublishRefused(topic, why string)

	// OnOversizedMessage is called when a message above the size limit is about to end the session.
	OnOversizedMessage(*transport.OversizeError)
	// WithdrawCalls refuses the open calls that have certainly reached no callee, and marks them as not executed. It is
	// called from any goroutine, right before the router's GOODBYE, and must not end a session.
	WithdrawCalls()
	// GoodbyeSent is called in its own goroutine after the router has sent GOODBYE. Messages from
	// the client are no longer handled. Leave follows after the current message, and may run at the
	// same time.
	GoodbyeSent()
	// EndCalls ends the session's registrations, invocations and calls before Leave is called.
	EndCalls()
	// Leave is called once, after the last message.
	Leave()
	// ConnectionEnded is called after Leave when the client has answered GOODBYE or the wait for it
	// is over.
	ConnectionEnded()
}
