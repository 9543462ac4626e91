package dealer

import (
	"sync/atomic"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/netio/backlog"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/calls"
)

// A callee that is held back for a very slow caller needs minutes to send its stream, and loses the rest if it stops meanwhile.
// So once a caller has been far behind for stallAfter, its router buffers as much as is safe, and only then holds the callee
// back again. See callee_flowcontrol.go for the callee's side.

// bufferReserve is the part of a slow caller's buffer that stays free for its other messages, and for results that grow in
// conversion. Room for one result comes on top, and for what each open call may have on its way.
const bufferReserve = 3 << 20

// callerLag tracks how far the caller of a stream is behind in reading.
type callerLag struct {
	// since is when the caller was first found far behind, as a backlog.Moment. It is 0 while the caller is not.
	since atomic.Int64
	// largestResult is the size of the stream's largest progressive result so far. It is written with callExtras.mu held.
	largestResult atomic.Int64
}

func (l *callerLag) noteResult(size int) {
	l.largestResult.Store(max(l.largestResult.Load(), int64(size)))
}

// Room returns nil if the callee may send more progressive results. Otherwise the result can be used to wait until the caller
// has caught up. It implements calls.Caller.
func (c *call) Room() calls.Waiter {
	if c.extras == nil {
		return nil // the call accepts no progressive results
	}
	s := c.client.session
	lag := &c.extras.lag
	if !s.FarBehind() {
		lag.since.Store(0)
		return nil
	}
	now := int64(backlog.Now())
	lag.since.CompareAndSwap(0, now)
	isVerySlow := time.Duration(now-lag.since.Load()) >= stallAfter
	largest := lag.largestResult.Load()
	inFlight := int64(c.client.callsOpen.Load()) * (calls.StreamWindow + largest)
	if isVerySlow && s.CanBuffer(bufferReserve+largest+inFlight) {
		return nil
	}
	return c.client.parent
}
