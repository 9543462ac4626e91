package calls

import (
	"github.com/wamp-operator/wamp-operator/router/internal/shared/waiting"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// The methods in this file expose a Router's internal state to the simulation tests.

// SetWaitingHooks sets two callbacks, either of which may be nil. holdBegan is called when the first call of a URI begins to
// wait for a callee to register. afterStep is called after each waiting.Machine.Step, so that tests can check the queues.
func (x *Router) SetWaitingHooks(holdBegan func(), afterStep func(*waiting.Machine)) {
	x.queued.holdBegan = holdBegan
	x.queued.afterStep = afterStep
}

// QueueCount returns the number of queues of waiting calls.
func (x *Router) QueueCount() int { return int(x.queued.queueCount.Load()) }

// ArbiterCount returns the number of this router's callees for which calls are waiting.
func (x *Router) ArbiterCount() int { return int(x.arbiters.count.Load()) }

// Overtakes reports whether delivering call to a local callee would overtake waiting or refused calls. origin is the hash of
// the caller's router, and stamp identifies the callee's registration.
func (x *Router) Overtakes(origin uint64, procedure wamp.ID, stamp, call uint64) bool {
	a := x.arbiters.find(calleeKey{procedure, stamp})
	if a != nil && !a.Empty() {
		return true
	}
	return x.orderGuard.Check(waiting.OrderKey{Origin: origin, Procedure: uint64(procedure), Callee: stamp}, call) != 0
}

// Drop forgets a call in flight without canceling it, to simulate a lost cancellation.
func (x *Router) Drop(call uint64) { x.open.take(call) }
