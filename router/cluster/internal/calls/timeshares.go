package calls

import (
	"github.com/wamp-operator/wamp-operator/router/cluster/registry"
	"github.com/wamp-operator/wamp-operator/router/internal/base/contract"
	"github.com/wamp-operator/wamp-operator/router/internal/shared/waiting"
)

// This file tells package waiting how long calls occupy their callees, for procedures whose queue.share is Time.

// ReleaseAtEnd stops charging the call's running time to its group of callers when the call ends, by releasing p. It
// implements waiting.Request. The dealer answers the call before it reports the callee's free capacity, and the queue
// applies both in order. So p is released before the queue may use that capacity.
func (r *routing) ReleaseAtEnd(p *waiting.Place) {
	queues := r.wait.queues
	r.dealerCall().WhenEnded(func() { queues.post(p.Release) })
}

// chargeRouters updates a's record of how much of the callee's time each router's calls have used. a.mu must be held.
func (a *arbiter) chargeRouters(x *Router, callee contract.Callee) {
	a.ShareTime(func(from *registry.Member) contract.Usage {
		if from == x.self {
			return callee.Usage(a.key.procedure, "")
		}
		return callee.Usage(a.key.procedure, from.Replica)
	}, x.clock.Now())
}

// measuresRunningCalls reports whether the running time of calls at this callee is still being measured for fair sharing. If
// so, the arbiter must be kept even if no call waits. a.mu must be held.
func (a *arbiter) isCharged() bool { return a.Charges() || a.chargedCalls > 0 }

// chargeProcedure updates how much of the callee session's time a's procedure has used. Time is tracked for all procedures
// that compete for the session, while queue.share is Time for any of them. a.mu and in.mu must be held.
func (in *instance) chargeProcedure(a *arbiter) {
	in.setSharesTime(a, a.sharesTime)
	a.chargedCalls = 0
	if len(in.sharingTime) > 0 {
		a.chargedCalls, _ = in.load(a.key.procedure)
		in.ShareTime(a, a.key.procedure, a.chargedCalls, in.now())
	}
}

// dischargeProcedure stops tracking the time used by a's procedure, when it no longer competes for the session's
// instanceConcurrency. a.mu and in.mu must be held.
func (in *instance) dischargeProcedure(a *arbiter) {
	in.setSharesTime(a, false)
	a.chargedCalls = 0
	if len(in.sharingTime) > 0 {
		in.ShareTime(a, a.key.procedure, 0, in.now())
	}
}

func (in *instance) setSharesTime(a *arbiter, shares bool) {
	switch {
	case shares && in.sharingTime == nil:
		in.sharingTime = map[*arbiter]bool{a: true}
	case shares:
		in.sharingTime[a] = true
	case in.sharingTime[a]:
		delete(in.sharingTime, a)
		if len(in.sharingTime) == 0 {
			in.CountCalls()
		}
	}
}
