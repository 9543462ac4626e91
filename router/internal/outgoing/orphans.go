package outgoing

import (
	"context"
	"sync/atomic"
)

// maxOrphanedDials limits the connection attempts that outlive their requests. net/http lets all of them go on, so a host that
// accepts no connections would use up the router's file descriptors. A few are useful: if connecting takes longer than a call
// may, only they give a later call a connection.
const maxOrphanedDials = 16

type requestContextKey struct{}

// withRequestContext returns a context in which a connection attempt finds ctx, the context of its request. net/http passes
// the values of a request's context to the attempt, but not its cancellation.
func withRequestContext(ctx context.Context) context.Context {
	return context.WithValue(ctx, requestContextKey{}, ctx)
}

// orphanedDials counts the connection attempts whose requests have ended.
type orphanedDials struct{ count atomic.Int32 }

// limit returns the context for a connection attempt. It is canceled when the attempt's request ends while maxOrphanedDials
// other attempts have outlived theirs. Call done when the attempt is over.
func (o *orphanedDials) limit(dial context.Context) (ctx context.Context, done func()) {
	ctx, cancel := context.WithCancel(dial)
	request, ok := ctx.Value(requestContextKey{}).(context.Context)
	if !ok {
		return ctx, cancel
	}
	stop := context.AfterFunc(request, func() {
		defer o.count.Add(-1)
		if o.count.Add(1) > maxOrphanedDials {
			cancel()
		}
		<-ctx.Done()
	})
	return ctx, func() {
		stop()
		cancel()
	}
}
