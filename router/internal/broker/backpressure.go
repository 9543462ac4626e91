package broker

import (
	"context"

	"github.com/wamp-operator/wamp-operator/router/internal/cluster/fanout"
)

// backpressure records whether this router's subscribers kept up when an event was delivered. It implements events.Waiter,
// so that publishers on other routers can be slowed down.
type backpressure struct {
	slow   *subscription // a subscriber whose send buffer is full, or nil
	keptUp bool          // true if any subscriber's send buffer had room
}

// OthersKeepUp reports whether another subscriber on this router keeps up, and would be delayed by a wait for the slow
// subscriber.
func (b backpressure) OthersKeepUp() bool { return b.keptUp }

// WaitRoom waits until the slow subscriber's send buffer has room, or the subscriber reads too slowly to be waited for. It
// applies the same throttle as for a local publisher, but may wait several times, because more events were already in
// flight.
func (b backpressure) WaitRoom(ctx context.Context) error {
	s := b.slow
	for s.client.session.Open() && s.client.session.Congested() && !s.throttle.Exhausted() && ctx.Err() == nil {
		s.throttle.Pace(ctx, nil, s.client.session, fanout.SubscriberWait)
	}
	return nil
}
