package session

import "github.com/wamp-operator/wamp-operator/router/wamp"

// Deferred is a message that is queued for the receiving session's goroutine to convert and send. So sending may still fail
// after the message has been accepted.
type Deferred struct {
	wamp.Message
	// Shared replaces Message.Payload if it is not nil.
	Shared *SharedPayload
	// Done is called with the result of sending the message, before any later message is sent.
	//
	// If the error is nil, Done must neither send nor acquire a lock that a sender may hold. Otherwise it may send and
	// acquire the dealer's locks, and it must end the message's call. It may then return a message to send instead. The
	// other queued messages of that call are dropped, and their Done is called with the same error.
	Done func(error) (replacement *wamp.Message)
}

// SharedPayload is a payload that is converted once for several sessions.
type SharedPayload struct {
	// Size is the size before the conversion.
	Size int
	// Convert returns the converted payload. It is safe for concurrent use.
	Convert func() (wamp.Payload, error)
}
