package calls

import (
	"cmp"
	"slices"

	"github.com/wamp-operator/wamp-operator/router/internal/cluster/waiting"
	"github.com/wamp-operator/wamp-operator/router/internal/registry"
)

// A call is parked if a local callee has accepted it, but has not written its INVOCATION: it waits for REGISTERED, or for an
// earlier call of its caller. Meanwhile the callee can leave or be paused. Its parked calls then become refused calls, and the
// rules for those keep them in order:
//
//  1. The callee gives up all parked calls of the registration at once, and refuses every call until Return has returned.
//  2. Return puts them into their callers' queues, at the places that their numbers give them.
//  3. This router goes on refusing the calls that were sent behind them, until the probe of their queue arrives.

// Park records that the callee keeps this copy of a delivery for later. A local caller's call gets its number, so that it can return
// to its place among the calls that begin to wait meanwhile.
func (d *Delivery) Park() {
	if d.number == 0 && d.calls != nil {
		d.number = d.calls.lastNumber.Add(1)
	}
}

// Return routes the parked calls of a local callee again. See cluster.Realm.Return.
func (rt *Router) Return(realm string, parked []*Delivery, why waiting.Reason) {
	slices.SortStableFunc(parked, func(a, b *Delivery) int { return cmp.Compare(a.number, b.number) })
	queues := rt.queuesOf(realm)
	queues.lock(nil)
	defer queues.unlock()
	for _, d := range parked {
		c, remote := d.Caller.(*RemoteCaller)
		if remote {
			rt.sendBack(c, d, why)
		} else {
			queues.requeue(rt.routingOf(realm, d), waiting.Refusal{From: rt.self, Callee: d.Stamp, Reason: why})
		}
	}
	if !why.LacksCapacity() {
		return // a callee that has left takes no later call either
	}
	// Begin the refusals last. Otherwise the probe for the first returned call could end them while others are still here.
	for _, d := range parked {
		toCallee := waiting.OrderKey{Origin: rt.originOf(d).Hash, Procedure: uint64(d.Registration), Callee: d.Stamp}
		if rt.orderGuard.RefuseAllFrom(toCallee, d.number, why, rt.clock.Now()) {
			rt.expireRefusals()
		}
	}
}

// originOf returns the router of a delivery's caller.
func (rt *Router) originOf(d *Delivery) *registry.Member {
	c, remote := d.Caller.(*RemoteCaller)
	if remote {
		return c.callerRouter
	}
	return rt.self
}
