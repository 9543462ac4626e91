package transport

// Output describes the sending side of a connection. All sizes are in bytes.
type Output struct {
	// Unread is the size of the messages that wait for the client. Above SoftLimit the connection is full, and above
	// HardLimit it is dropped.
	Unread, SoftLimit, HardLimit int
	// MaxMessage is the largest message that the client accepts, or 0 if there is no limit.
	MaxMessage int
	// CompressFrom is the smallest size at which messages are compressed, or 0 if compression is off.
	CompressFrom int
	// Compressed is the Form in which the connection sends a compressed Shared message, or 0 if it compresses each itself.
	Compressed Form
	// Closed is true if the connection accepts no further messages.
	Closed bool
	// Synchronous is true if the connection must get each message on the sender's goroutine. Its session then defers no
	// conversion (see session.Deferred).
	Synchronous bool
}

// UnbufferedOutput returns the Output of a connection that has no buffer. Its limits are the defaults of other connections.
func UnbufferedOutput() Output { return Output{SoftLimit: 1 << 20, HardLimit: 64 << 20} }
