package transport

import (
	"context"
	"time"
)

// SendLimiter is an optional interface of a session.Conn that limits the size of outgoing messages.
type SendLimiter interface {
	// SendLimit returns the largest size, in bytes, that a message may have after it is converted to the peer's
	// serialization.
	SendLimit() int
}

// ReceiveLimiter is an optional interface of a session.Conn that limits the size of incoming messages.
type ReceiveLimiter interface {
	// ReceiveLimit returns the size of the largest message that is accepted from the peer in an open session.
	ReceiveLimit() int
}

// LagReporter is an optional interface of a session.Conn that reports when the peer is far behind in reading.
type LagReporter interface {
	// FarBehind reports whether the peer has so much unread output that senders must slow down even if they ignore
	// Conn.Full, as the callees of progressive results do.
	FarBehind() bool
}

// DrainWaiter is an optional interface of a session.Conn that can wait for its send buffer to drain.
type DrainWaiter interface {
	// AwaitDrain waits up to the given time for room in the send buffer. It reports whether there is room, or the peer reads
	// fast enough to be worth another wait.
	AwaitDrain(ctx context.Context, within time.Duration) bool
}
