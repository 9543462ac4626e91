package contract

import "github.com/wamp-operator/wamp-operator/router/wamp"

// OutputReporter is an optional interface of a session.Conn that reports the state of its send buffer. Only with it does a
// session convert and send messages later on its own goroutine (see Deferred).
type OutputReporter interface {
	Output() Output
}

// Output describes the sending side of a connection. All sizes are in bytes.
type Output struct {
	// Unread is the size of the messages that wait for the client. Above SoftLimit the connection is full, and above
	// HardLimit it is dropped.
	Unread, SoftLimit, HardLimit int
	// MaxMessage is the largest message that the client accepts, or 0 if there is no limit.
	MaxMessage int
	// CompressFrom is the smallest size at which messages are compressed, or 0 if compression is off.
	CompressFrom int
	// Closed is true if the connection accepts no further messages.
	Closed bool
}

// UnbufferedOutput returns the Output of a connection that has no buffer. Its limits are the defaults of other connections.
func UnbufferedOutput() Output { return Output{SoftLimit: 1 << 20, HardLimit: 64 << 20} }

// Deferred is a message that is queued for the receiving session's goroutine to convert and send. So sending may still fail
// after the message has been accepted.
type Deferred struct {
	wamp.Message
	// Shared replaces Message.Payload if it is not nil.
	Shared *SharedPayload
	// Converted may be nil. It is called with the message in the client's serialization just before that is sent, and may
	// add details. It must not acquire a lock that a sender may hold.
	Converted func(*wamp.Message)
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
