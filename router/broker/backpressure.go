package broker

import (
	"context"

	"github.com/wamp-operator/wamp-operator/router/internal/base/contract"
	"github.com/wamp-operator/wamp-operator/router/internal/base/fanout"
)

// backpressure is how the subscribers on this replica keep up with an event. It implements cluster.Waiter, for
// publishers on other replicas.
type backpressure struct {
	slow   *subscription // a subscriber whose connection is full, if any
	keptUp bool          // there is a subscriber whose connection is not
}

var _ contract.SlowSubscriber = backpressure{}

// OthersKeepUp reports whether a wait for the slow subscriber delays others on this replica.
func (b backpressure) OthersKeepUp() bool { return b.keptUp }

// WaitRoom waits until the slow subscriber has room, or reads too slowly to be waited for. It judges as for a
// publisher on this replica, but can take several rounds, for the events that were already under way.
func (b backpressure) WaitRoom(ctx context.Context) error {
	s := b.slow
	for s.client.session.Open() && s.client.session.Congested() && !s.throttle.Exhausted() && ctx.Err() == nil {
		s.throttle.Pace(ctx, nil, s.client.session, fanout.SubscriberWait)
	}
	return nil
}
