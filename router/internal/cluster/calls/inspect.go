package calls

import (
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/waiting"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// The methods in this file expose a Router's internal state to the simulation tests.

// SetWaitingHooks sets two callbacks, either of which may be nil. holdBegan is called when the first call of a URI begins to
// wait for a callee to register. afterStep is called after each waiting.Machine.Step, so that tests can check the queues.
func (rt *Router) SetWaitingHooks(holdBegan func(), afterStep func(*waiting.Machine)) {
	rt.queued.holdBegan = holdBegan
	rt.queued.afterStep = afterStep
}

// QueueCount returns the number of queues of waiting calls.
func (rt *Router) QueueCount() int { return int(rt.queued.queueCount.Load()) }

// ArbiterCount returns the number of this router's callees for which calls are waiting.
func (rt *Router) ArbiterCount() int { return int(rt.arbiters.count.Load()) }

// Overtakes reports whether delivering call to a local callee would overtake waiting or refused calls. origin is the hash of
// the caller's router, and stamp identifies the callee's registration.
func (rt *Router) Overtakes(origin uint64, procedure wamp.ID, stamp, call uint64) bool {
	a := rt.arbiters.find(calleeKey{procedure, stamp})
	if a != nil && !a.Empty() {
		return true
	}
	return rt.orderGuard.Check(waiting.OrderKey{Origin: origin, Procedure: uint64(procedure), Callee: stamp}, call) != 0
}

// Drop forgets a call in flight without canceling it, to simulate a lost cancellation.
func (rt *Router) Drop(call uint64) { rt.open.take(call) }
