package contract

import "github.com/wamp-operator/wamp-operator/router/wamp"

// OutputReporter is an optional interface of a session.Conn. A session defers no message for a connection without it.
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
	// CompressFrom is the size from which on messages are compressed, or 0 if none is.
	CompressFrom int
	// Closed is true if the connection takes no further message.
	Closed bool
}

// UnbufferedOutput returns the Output of a connection that has no buffer. Its limits are the defaults of other connections.
func UnbufferedOutput() Output { return Output{SoftLimit: 1 << 20, HardLimit: 64 << 20} }

// Deferred is a message that the receiving session converts and sends later, and so may refuse later.
type Deferred struct {
	wamp.Message
	// Shared replaces Message.Payload if it is not nil.
	Shared *SharedPayload
	// OldestInvocation is set for the first INVOCATION of a call. It returns an id below which no invocation of the session
	// is open. It is called only after a refusal.
	OldestInvocation func() wamp.ID
	// Done gets the result of sending, before any later message is sent.
	//
	// Without an error, Done must neither send nor take a lock that a sender may hold. With an error it may do both with
	// the dealer's locks, and has to end the message's call. It may then return a message that is sent instead. The
	// waiting messages of that call are dropped, and their Done gets the same error.
	Done func(error) (replacement *wamp.Message)
}

// SharedPayload is a payload that is converted once for several sessions.
type SharedPayload struct {
	// Size is the size before the conversion.
	Size int
	// Convert returns the converted payload. It is safe for concurrent use.
	Convert func() (wamp.Payload, error)
}
