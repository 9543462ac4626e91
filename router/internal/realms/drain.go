package realms

import (
	"context"
	"sync"
	"time"
)

const (
	// drainBatchInterval is the time between two batches of sessions that are told to reconnect.
	drainBatchInterval = 50 * time.Millisecond
	// minDrainBatch is the smallest batch of sessions that are told to reconnect together, so that a router with few sessions
	// drains quickly.
	minDrainBatch = 16
	// maxBatchesForBusySessions limits the number of batches in which a stopping router begins to close the sessions that
	// have background jobs or open calls. These sessions must begin early, because finishing their work may take the whole
	// drain timeout.
	maxBatchesForBusySessions = 10
	// pollEvery is how often the router checks whether a session that it wants to close still has open calls.
	pollEvery = 5 * time.Millisecond
)

// DrainSessions closes all sessions in batches, each session when it has no open calls or when ctx ends. Sessions with a
// background job or open calls begin to finish their work in the first batches. Idle sessions are closed gradually, so that
// they do not all log in at the other routers together. That takes up to half of the time until the deadline of ctx, which
// leaves the last of them time to finish their calls.
func (st *Set) DrainSessions(ctx context.Context) {
	var working, idle []*handler
	for _, h := range st.all() {
		calls, invocations := h.dealer.OpenCalls()
		if calls+invocations > 0 || h.has(hasJob|keepsState) {
			working = append(working, h)
		} else {
			idle = append(idle, h)
		}
	}
	waves := maxBatchesForBusySessions
	if deadline, ok := ctx.Deadline(); ok {
		waves = max(waves, int(time.Until(deadline)/2/drainBatchInterval))
	}
	var both sync.WaitGroup
	both.Go(func() { closeInBatches(ctx, working, maxBatchesForBusySessions, (*handler).drainAndClose) })
	closeInBatches(ctx, idle, waves, (*handler).drainAndClose)
	both.Wait()
}

func (h *handler) drainAndClose(ctx context.Context) {
	h.windDown(ctx)
	h.session.GoAway()
}

// closeInBatches calls send, which closes a session, for each session in a goroutine of its own, and waits for all of them.
// It starts the goroutines in batches, drainBatchInterval apart. waves is the maximum number of batches.
func closeInBatches(ctx context.Context, sessions []*handler, waves int, send func(*handler, context.Context)) {
	var leaving sync.WaitGroup
	defer leaving.Wait()
	wave := max(minDrainBatch, (len(sessions)+waves-1)/waves)
	began := time.Now()
	for i, h := range sessions {
		if i > 0 && i%wave == 0 && ctx.Err() == nil {
			time.Sleep(time.Until(began.Add(time.Duration(i/wave) * drainBatchInterval)))
		}
		leaving.Go(func() { send(h, ctx) })
	}
}

// EndAll sends GOODBYE to the remaining sessions, even if they have open calls, and waits up to wait for their connections
// to close.
func (st *Set) EndAll(wait time.Duration) {
	for _, h := range st.all() {
		h.session.GoAway()
	}
	ctx, cancel := context.WithTimeout(context.Background(), wait)
	defer cancel()
	poll(ctx, func() bool { return st.Count()+int(st.closingConnections.Load()) <= 0 })
}
