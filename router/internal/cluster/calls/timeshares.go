package calls

import (
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/waiting"
	"github.com/wamp-operator/wamp-operator/router/internal/registry"
)

// This file tells package waiting how long calls occupy their callees, for procedures whose queue.share is Time.

// ReleaseAtEnd arranges for p.Release to be called when the call ends, so that its running time stops counting against its
// group of callers. It implements waiting.Request. p is released before the queue can send another call in its place,
// because the dealer answers a call before it reports the callee's free capacity, and the queue handles these two events in
// order.
func (r *routing) ReleaseAtEnd(p *waiting.RunningCall) {
	queues := r.wait.queues
	r.caller.WhenEnded(func() { queues.post(p.Release) })
}

// updateRouterUsage updates a's record of how much of the callee's time each router's calls have used. a.mu must be held.
func (a *arbiter) updateRouterUsage(x *Router, callee Callee) {
	a.ShareByTime(func(from *registry.Member) waiting.RouterUsage {
		if from == x.self {
			return callee.Usage(a.key.procedure, "")
		}
		return callee.Usage(a.key.procedure, from.Replica)
	}, x.clock.Now())
}

// measuresRunningCalls reports whether the running time of calls at this callee is still being measured for fair sharing. If
// so, the arbiter must be kept even if no call waits. a.mu must be held.
func (a *arbiter) measuresRunningCalls() bool { return a.TracksUsage() || a.chargedCalls > 0 }

// updateProcedureUsage updates how much of the callee session's time a's procedure has used. Time is tracked for all procedures
// that compete for the session, while queue.share is Time for any of them. a.mu and in.mu must be held.
func (in *instanceLimit) updateProcedureUsage(a *arbiter) {
	in.setSharesByTime(a, a.sharesByTime)
	a.chargedCalls = 0
	if len(in.sharingByTime) > 0 {
		a.chargedCalls, _ = in.callee.Load(a.key.procedure)
		in.ShareByTime(a, a.key.procedure, a.chargedCalls, in.now())
	}
}

// stopTrackingUsage stops tracking the time used by a's procedure, when it no longer competes for the session's
// instanceConcurrency. a.mu and in.mu must be held.
func (in *instanceLimit) stopTrackingUsage(a *arbiter) {
	in.setSharesByTime(a, false)
	a.chargedCalls = 0
	if len(in.sharingByTime) > 0 {
		in.ShareByTime(a, a.key.procedure, 0, in.now())
	}
}

func (in *instanceLimit) setSharesByTime(a *arbiter, shares bool) {
	switch {
	case shares && in.sharingByTime == nil:
		in.sharingByTime = map[*arbiter]bool{a: true}
	case shares:
		in.sharingByTime[a] = true
	case in.sharingByTime[a]:
		delete(in.sharingByTime, a)
		if len(in.sharingByTime) == 0 {
			in.ShareByCallCount()
		}
	}
}
