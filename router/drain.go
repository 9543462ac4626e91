package router

import (
	"context"
	"time"

	"github.com/wamp-operator/wamp-operator/router/admin"
)

const (
	// goodbyeWait is the part of the drain's time for the clients' answers to GOODBYE.
	goodbyeWait = time.Second
	// lastRequestWait is the time for clients that have just connected to send an HTTP request.
	lastRequestWait = 500 * time.Millisecond
	// settleWait is the time for the other replicas to confirm that they route elsewhere.
	settleWait = 500 * time.Millisecond
	// admitWhileDraining is how long clients are still admitted, at most a tenth of the drain's
	// time: load balancers (in Kubernetes the Service) learn of the drain slightly later.
	admitWhileDraining = time.Second
)

// waitDrainDelay continues to serve clients for a while, but reports that the replica is stopping.
// Load balancers outside of Kubernetes send clients here for many seconds after Kubernetes has
// removed the pod. It returns early when a port fails.
func (r *Router) waitDrainDelay(d time.Duration) error {
	r.draining.Store(true)
	r.admin.Changed(admin.ProcedureKey{})
	r.log.Info("stopping; clients are admitted until drainDelay is over", "drainDelay", d, "sessions", r.realms.Count())
	over := time.NewTimer(d)
	defer over.Stop()
	select {
	case err := <-r.failed:
		return err
	case <-over.C:
		return nil
	}
}

// Drain stops the replica gracefully, until ctx ends. The replica is unready at once, and refuses
// new sessions shortly after. The cluster routes around it. Sessions keep serving until
// they can end without an open call: see session.Session.GoAway. When ctx ends, the remaining sessions
// end as they are.
func (r *Router) Drain(ctx context.Context) {
	if r.stopped.Swap(true) {
		return
	}
	began := time.Now()
	r.draining.Store(true)
	r.admin.Changed(admin.ProcedureKey{})
	r.recorder.NoteDrain()
	r.log.Info("draining", "sessions", r.realms.Count())
	settled := time.NewTimer(admitTime(ctx))
	defer settled.Stop()
	r.handOver(ctx)
	select {
	case <-settled.C:
	case <-ctx.Done():
	}
	r.realms.Refusing.Store(true)
	r.http.RefuseStreamedCalls()
	if deadline, ok := ctx.Deadline(); ok {
		reserved := min(goodbyeWait, deadline.Sub(began)/2) // open calls keep half of a short drain
		var cancel context.CancelFunc
		ctx, cancel = context.WithDeadline(ctx, deadline.Add(-reserved))
		defer cancel()
	}
	r.realms.SendAway(ctx)
	r.drainHTTP(ctx)
	r.realms.EndAll(goodbyeWait)
	r.drainOutgoing(ctx)
	r.node.AwaitReturns(ctx)
	r.recorder.HandOver()
	r.settle()
	r.http.Drain(ctx) // requests may have arrived meanwhile, since load balancers do not move open connections
}

// drainHTTP waits for the answers to HTTP requests, including those whose connection was just accepted.
func (r *Router) drainHTTP(ctx context.Context) {
	soon, cancel := context.WithTimeout(ctx, lastRequestWait)
	defer cancel()
	r.clients.AwaitHandshakes(soon)
	r.http.Drain(ctx)
}

// settle keeps the links until no call is in transit to this replica. The replica of a caller
// cannot know whether a call that is lost with its link was delivered.
func (r *Router) settle() {
	ctx, cancel := context.WithTimeout(context.Background(), settleWait)
	defer cancel()
	if err := r.node.Settle(ctx); err != nil {
		r.log.Warn("leaving while calls to this router may still be in transit", "error", err)
	}
}

func admitTime(ctx context.Context) time.Duration {
	if deadline, ok := ctx.Deadline(); ok {
		return min(admitWhileDraining, time.Until(deadline)/10)
	}
	return admitWhileDraining
}

// handOver transfers what this replica owns to the others, in at most a third of the time.
func (r *Router) handOver(ctx context.Context) {
	if deadline, ok := ctx.Deadline(); ok {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, time.Until(deadline)/3)
		defer cancel()
	}
	if err := r.node.Drain(ctx); err != nil {
		r.log.Warn("handing over slots failed, draining continues", "error", err)
	}
}
