package router

import (
	"context"
	"time"
)

// Readiness keeps most clients away from a router that starts, but one that knows the address can connect at once.
// Without the lists of the other routers, its events would miss their subscribers. So log-ins wait until the router has
// joined. A router that cannot join admits clients after joinWait, and serves them alone.
//
// Log-ins also wait until the documents are read. They would get no_such_realm, after which Autobahn|JS never reconnects.

const (
	// joinWait is for how long after the start log-ins wait at most.
	joinWait = 2 * time.Second
	// joinPoll is how often the router checks whether they may go on.
	joinPoll = 5 * time.Millisecond
)

// endJoinWait closes joinWaitOver when log-ins need not wait any more.
func (r *Router) endJoinWait() {
	defer close(r.joinWaitOver)
	ctx, cancel := context.WithTimeout(r.ctx, joinWait)
	defer cancel()
	for ctx.Err() == nil && !r.hasJoined() {
		time.Sleep(joinPoll)
	}
}

// awaitJoined implements login.Config.AwaitJoined. It leaves half of the time until the deadline for the log-in itself.
func (r *Router) awaitJoined(ctx context.Context) {
	if r.joined.Load() && r.hasReadDocuments() {
		return
	}
	deadline, limited := ctx.Deadline()
	if limited {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, time.Until(deadline)/2)
		defer cancel()
	}
	for _, over := range []chan struct{}{r.joinWaitOver, r.documentsRead} {
		select {
		case <-over:
		case <-ctx.Done():
		}
	}
}
