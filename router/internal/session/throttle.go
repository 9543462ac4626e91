package session

import (
	"context"
	"sync/atomic"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/netio/backlog"
	"github.com/wamp-operator/wamp-operator/router/transport"
)

// Throttle slows a sender down to the speed of a receiver. A receiver that reads nothing does not block the sender for long:
// after one wait has timed out, the sender does not wait again until the receiver has room. If the receiver's buffer then
// overflows, its connection is dropped.
type Throttle struct{ exhausted atomic.Bool }

// Reset re-enables waiting after a timeout. Call it when the receiver's send buffer has room.
func (t *Throttle) Reset() {
	if t.exhausted.Load() {
		t.exhausted.Store(false)
	}
}

// Exhausted reports whether the last wait timed out.
func (t *Throttle) Exhausted() bool { return t.exhausted.Load() }

// Wait waits until the receiver's send buffer has room, but no longer than limit. via batches the writes of the calling
// goroutine, and may be nil.
func (t *Throttle) Wait(ctx context.Context, via *backlog.Via, receiver *Session, limit time.Duration) {
	if !receiver.Full() {
		t.Reset()
		return
	}
	if t.exhausted.Load() {
		return
	}
	via.BeforeWait()
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	if receiver.WaitRoom(ctx) != nil {
		t.exhausted.Store(true)
	}
}

// Pace waits for room in the send buffer of a receiver that may have a large backlog. Unlike with Wait, a timeout disables
// further waits only if the receiver has also read little during the wait.
func (t *Throttle) Pace(ctx context.Context, via *backlog.Via, receiver *Session, limit time.Duration) {
	// If the backlog consists of messages that the router has yet to encode, the receiver is not at fault. A timeout then
	// does not disable further waits.
	if receiver.congestedByDeferred() {
		via.BeforeWait()
		ctx, cancel := context.WithTimeout(ctx, limit)
		defer cancel()
		_ = receiver.awaitQueueSpace(ctx, (*sendQueue).congestedLocked)
		return
	}
	conn, ok := receiver.conn.(transport.Conn) // only a socket shows how fast its client reads
	if !ok || !receiver.Full() || t.exhausted.Load() {
		t.Wait(ctx, via, receiver, limit)
		return
	}
	via.BeforeWait()
	if !conn.AwaitDrain(ctx, limit) {
		t.exhausted.Store(true)
	}
}
