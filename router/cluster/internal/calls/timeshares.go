package calls

import (
	"github.com/wamp-operator/wamp-operator/router/cluster/registry"
	"github.com/wamp-operator/wamp-operator/router/internal/base/contract"
	"github.com/wamp-operator/wamp-operator/router/internal/shared/waiting"
)

// This file reports to package waiting which places are held, for queue.share: Time.

// ReleaseAtEnd implements waiting.Request. The dealer answers such a call before it reports the free place, and inputs
// keep their order. So the queue has released the place when the credit for it arrives.
func (r *routing) ReleaseAtEnd(p *waiting.Place) {
	queues := r.wait.queues
	r.dealerCall().WhenEnded(func() { queues.post(p.Release) })
}

// chargeRouters brings the accounts of an arbiter up to date. a.mu must be held.
func (a *arbiter) chargeRouters(x *Router, callee contract.Callee) {
	a.ShareTime(func(from *registry.Member) contract.Usage {
		if from == x.self {
			return callee.Usage(a.key.procedure, "")
		}
		return callee.Usage(a.key.procedure, from.Replica)
	}, x.clock.Now())
}

// isCharged reports whether an arbiter must outlast its tickets, to account for calls that still run. a.mu must be held.
func (a *arbiter) isCharged() bool { return a.Charges() || a.chargedCalls > 0 }

// chargeProcedure brings the account of an arbiter's procedure up to date. All procedures of an instance share time while
// one of those with an arbiter declares it. a.mu and in.mu must be held.
func (in *instance) chargeProcedure(a *arbiter) {
	in.setSharesTime(a, a.sharesTime)
	a.chargedCalls = 0
	if len(in.sharingTime) > 0 {
		a.chargedCalls, _ = in.load(a.key.procedure)
		in.ShareTime(a, a.key.procedure, a.chargedCalls, in.now())
	}
}

// dischargeProcedure ends the charge for an arbiter that leaves the instance. a.mu and in.mu must be held.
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
