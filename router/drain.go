package router

import (
	"context"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/view"
)

const (
	// goodbyeWait is the time at the end of a drain that is reserved for clients to answer GOODBYE.
	goodbyeWait = time.Second
	// lastRequestWait is how long a drain waits for newly connected clients to send their HTTP request.
	lastRequestWait = 500 * time.Millisecond
	// callsInTransitWait is how long a drain waits for the other routers to confirm that they no longer send calls to this router.
	callsInTransitWait = 500 * time.Millisecond
	// admitWhileDraining is how long a draining router still admits clients, capped at a tenth of the drain timeout. Load
	// balancers (in Kubernetes, the Service) learn of the drain slightly late.
	admitWhileDraining = time.Second
)

// waitDrainDelay reports the router as stopping, but keeps serving clients for d. Load balancers outside of Kubernetes send
// clients here for many seconds after Kubernetes has removed the pod. It returns early if a listener fails.
func (r *Router) waitDrainDelay(d time.Duration) error {
	r.draining.Store(true)
	r.admin.Changed(view.ProcedureKey{})
	r.log.Info("stopping; clients are admitted until drainDelay is over", "drainDelay", d, "sessions", r.realms.Count())
	over := time.NewTimer(d)
	defer over.Stop()
	select {
	case err := <-r.listenerErrors:
		return err
	case <-over.C:
		return nil
	}
}

// Drain stops the router gracefully. The router becomes unready at once, and refuses new sessions shortly after. The cluster
// routes around it. Each session keeps working until it can end without an open call: see session.Session.GoAway. When ctx
// ends, the remaining sessions are closed even if they have open calls.
func (r *Router) Drain(ctx context.Context) {
	if r.drainStarted.Swap(true) {
		return
	}
	began := time.Now()
	r.draining.Store(true)
	r.admin.Changed(view.ProcedureKey{})
	r.recorder.NoteDrain()
	r.log.Info("draining", "sessions", r.realms.Count())
	settled := time.NewTimer(drainAdmissionPeriod(ctx))
	defer settled.Stop()
	r.handOverSlots(ctx)
	select {
	case <-settled.C:
	case <-ctx.Done():
	}
	r.realms.RefusesNewSessions.Store(true)
	r.http.RefuseStreamedCalls()
	if deadline, ok := ctx.Deadline(); ok {
		reserved := min(goodbyeWait, deadline.Sub(began)/2) // leave at least half of a short drain to open calls
		var cancel context.CancelFunc
		ctx, cancel = context.WithDeadline(ctx, deadline.Add(-reserved))
		defer cancel()
	}
	r.realms.DrainSessions(ctx)
	r.drainHTTP(ctx)
	r.realms.EndAll(goodbyeWait)
	r.drainOutgoing(ctx)
	r.node.AwaitReturns(ctx)
	r.recorder.TransferHistory()
	r.awaitCallsInTransit()
	r.http.Drain(ctx)     // wait for HTTP requests again: load balancers keep sending them on open connections
	r.webhooks.Drain(ctx) // those requests may have published events
}

// drainHTTP waits for the answers to HTTP requests, including those whose connection was just accepted.
func (r *Router) drainHTTP(ctx context.Context) {
	soon, cancel := context.WithTimeout(ctx, lastRequestWait)
	defer cancel()
	r.clients.AwaitHandshakes(soon)
	r.http.Drain(ctx)
}

// awaitCallsInTransit waits, for at most callsInTransitWait, until no call from another router is in transit to this router. If a link closed
// earlier, the caller's router could not know whether its calls on that link were delivered.
func (r *Router) awaitCallsInTransit() {
	ctx, cancel := context.WithTimeout(context.Background(), callsInTransitWait)
	defer cancel()
	if err := r.node.Settle(ctx); err != nil {
		r.log.Warn("leaving while calls to this router may still be in transit", "error", err)
	}
}

func drainAdmissionPeriod(ctx context.Context) time.Duration {
	if deadline, ok := ctx.Deadline(); ok {
		return min(admitWhileDraining, time.Until(deadline)/10)
	}
	return admitWhileDraining
}

// handOverSlots transfers this router's slots, the hash buckets of procedures that it coordinates, to the other routers. It uses
// at most a third of the time until the deadline of ctx.
func (r *Router) handOverSlots(ctx context.Context) {
	if deadline, ok := ctx.Deadline(); ok {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, time.Until(deadline)/3)
		defer cancel()
	}
	if err := r.node.Drain(ctx); err != nil {
		r.log.Warn("handing over slots failed, draining continues", "error", err)
	}
}
