package calls

import (
	"cmp"
	"slices"

	"github.com/wamp-operator/wamp-operator/internal/netio/backlog"
	"github.com/wamp-operator/wamp-operator/internal/wampext"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/waiting"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/wire"
	"github.com/wamp-operator/wamp-operator/router/internal/registry"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// A call comes back to its caller's router in three ways: a router refuses it, a callee declines it or returns it unseen
// (parked.go), or an idempotent call is lost with its callee. In each case the call's content is combined with its record
// again, and passed to realmQueues.requeue.

// requeue puts a call that has come back into its queue. refusal is the zero value unless a router has refused
// the call. The queues must be locked.
func (queues *realmQueues) requeue(r *routing, refusal waiting.Refusal) {
	x := queues.x
	r.skip.Key = cmp.Or(r.key, r.skip.Key)
	if x.OnRequeued != nil {
		x.OnRequeued(r.caller, refusal)
	}
	// Believe another router's answer that there is no callee only if this router knows none either. Just after a network
	// partition has healed, that router may lack some registrations.
	noCallee := refusal.Reason == waiting.NoCallee && x.resolve(r) == nil
	// overtaken is true if later calls of the session may have reached a callee before this one. That can happen if no
	// callee was known when this call was sent, and the procedure has since gained a callee or a different responsible
	// router. The call then fails instead of arriving out of order, unless it may still wait for a callee to register.
	overtaken := r.calleeUnknown && refusal.HasLaterCalls && (x.resolve(r) != nil || x.ownerDiffers(r.procedure, refusal.From))
	switch {
	case (noCallee || overtaken) && !x.mayHold(r):
		x.failNoProcedure(r)
		r.freeMemory()
		return
	case noCallee || refusal.From == nil:
		queues.machine.Add(queues.prepare(r), r.calledKey())
	default:
		queues.machine.Requeue(queues.prepare(r), r.calledKey(), refusal)
	}
	queues.sendOrCopy(r) // cannot fail, since r.mayExceedBudget is set
}

// requeue locks the realm's queues and puts r back into its queue. It may block on the mutex.
func (rt *Router) requeue(r *routing) {
	queues := rt.queuesOf(r.realm)
	queues.lock(nil)
	defer queues.unlock()
	queues.requeue(r, waiting.Refusal{})
}

// onRefused handles a call that another router has refused and sent back.
func (rt *Router) onRefused(via *backlog.Via, from *registry.Member, refused wire.Refused) {
	c, open := rt.open.take(refused.Number)
	if open {
		rt.requeueRefused(via, from, &refused, &c)
		return
	}
	p, ok := refused.Procedure.Find(rt.table)
	if ok {
		queues := rt.queuesOf(p.Key.Realm)
		queues.runOrPost(via, func() { queues.machine.RecordRefusal(p.Key, from) })
	}
}

// requeueRefused requeues a call from the frame in which it was returned. It does not wait for a lock.
func (rt *Router) requeueRefused(via *backlog.Via, from *registry.Member, refused *wire.Refused, c *openCall) {
	var r routing
	r.fromRequest(rt, via, &refused.Request, refused.Key)
	r.callRecord = c.withState(stateRouted)
	r.uri = cmp.Or(r.uri, c.name)
	r.mayExceedBudget = true
	refusal := waiting.Refusal{From: from, Callee: refused.Callee, Reason: refused.Reason}
	switch refused.Reason {
	case waiting.AllDeclined:
		rt.failNoneAvailable(&r)
		return
	case waiting.NoCallee, waiting.NotOwner, waiting.Stale:
		if refused.Reason == waiting.NoCallee && rt.resolve(&r) == nil && rt.holdTime(&r) == 0 {
			rt.failNoProcedure(&r)
			return
		}
		r.calleeUnknown = c.calleeUnknown
		refusal.HasLaterCalls, refusal.LaterCallee = c.laterCalls()
	case waiting.Unavailable: // the callee declined this call only; later calls are not refused
		r.skip.Tried = append(r.skip.Tried, refused.Callee)
		refusal = waiting.Refusal{}
	case waiting.Busy:
		refusal.HasLaterCalls, refusal.LaterCallee = c.laterCalls()
	}
	if c.killed {
		// The caller canceled the call while it was being sent back. Answer the caller, but still requeue the call: the
		// queue drops it, but must learn that it was refused.
		answerError(c.caller, wamp.ErrCanceled, wampext.CanceledWhileWaitingText)
	}
	queues := rt.queuesOf(r.realm)
	if queues.tryLock(via) {
		defer queues.unlock()
		queues.requeue(&r, refusal)
		return
	}
	r.writeBatch = nil
	r.copyContent() // copy the content, since the frame is valid only until this function returns
	queues.post(func() { queues.requeue(&r, refusal) })
}

// Reroute sends a call that its callee has declined to another callee. See cluster.Realm.Reroute.
func (rt *Router) Reroute(realm string, d *Delivery) {
	c, remote := d.Caller.(*RemoteCaller)
	if remote {
		rt.sendBack(c, d, waiting.Unavailable)
		return
	}
	route := rt.routingOf(realm, d)
	route.skip.Tried = append(route.skip.Tried, d.Stamp)
	rt.requeue(route)
}

// sendBack returns a call that a local callee had accepted to the router of its caller.
func (rt *Router) sendBack(c *RemoteCaller, d *Delivery, why waiting.Reason) {
	c.forget()
	request := wire.Request{
		Number:    c.call,
		Procedure: wire.Procedure{ID: d.Registration},
		URI:       d.URI,
		Flags:     uint8(d.Flags),
		Timeout:   d.Timeout,
		Details:   d.Details,
		Payload:   d.Payload,
		Skips:     wire.EncodeSkippedCallees(&registry.Skip{Tried: d.Tried}),
	}
	rt.reply(c.callerRouter, nil, wire.Refused{Request: request, Reason: why, Callee: d.Stamp, Key: d.key}.Frame())
}

// routingOf returns the state for routing a local caller's call again that a local callee had accepted.
func (rt *Router) routingOf(realm string, d *Delivery) *routing {
	route := &routing{
		callRecord:      d.record.withState(stateRouted),
		mayExceedBudget: true,
		procedure:       d.Registration,
		number:          d.number,
		uri:             d.Procedure(),
		pattern:         d.URI != "",
		flags:           d.Flags &^ Queue,
		timeout:         d.Timeout,
		details:         d.Details,
		payload:         d.Payload,
		skip:            registry.Skip{Random: rt.Random, Tried: slices.Clone(d.Tried), Key: d.key},
	}
	route.caller = d.Caller // d.record lacks the caller if the callee constructed d itself
	route.realm = realm
	return route
}

// onCalleeFrozen handles the report that a local caller's call is open at a frozen callee of another router.
func (rt *Router) onCalleeFrozen(frozen wire.CalleeFrozen) {
	c, open := rt.open.get(frozen.Number)
	if open {
		c.caller.Duplicate(frozen.Callee)
	}
}

// Retry queues a new attempt of an idempotent call. See cluster.Realm.Retry.
func (rt *Router) Retry(realm string, c *Call, except ...uint64) {
	var route routing
	route.fromCall(rt, realm, c)
	route.skip.Tried = except
	route.mayExceedBudget = true
	route.ownsContent = true
	route.original = nil
	rt.requeue(&route)
}
