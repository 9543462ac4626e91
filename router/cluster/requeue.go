package cluster

import (
	"cmp"
	"slices"

	"github.com/wamp-operator/wamp-operator/router/cluster/registry"
	"github.com/wamp-operator/wamp-operator/router/internal/waiting"
)

// A call comes back to its caller's replica in three ways: a replica refuses it, a callee declines it or leaves
// before it got it, or it is lost with its callee and its procedure is idempotent. Each way joins the content
// with the call's record, and ends in waitingRoom.requeue.

// requeue puts a call that has come back into its queue. refusal is the zero value unless a replica has refused
// the call. The room must be locked.
func (w *waitingRoom) requeue(r *routing, refusal waiting.Refusal) {
	x := w.x
	if x.displaced != nil {
		x.displaced(r.caller)
	}
	// After a split, an owner that has just met this replica may not have every list yet.
	noCallee := refusal.Reason == waiting.NoCallee && x.resolve(r) == nil
	switch {
	case noCallee && !x.mayHold(r):
		x.failNoProcedure(r)
		r.freeMemory()
		return
	case noCallee || refusal.From == nil:
		w.machine.Add(w.prepare(r), r.called())
	default:
		w.machine.Return(w.prepare(r), r.called(), refusal)
	}
	w.keep(r) // there is always memory for a call with must
}

// requeue is waitingRoom.requeue for a goroutine that may wait for the lock.
func (x *calls) requeue(r *routing) {
	w := x.room(r.realm)
	w.lock(nil)
	defer w.unlock()
	w.requeue(r, waiting.Refusal{})
}

// onRefused handles a call that a member has returned.
func (x *calls) onRefused(from *registry.Member, f *frame) {
	if c, ok := x.open.take(f.call); ok {
		x.takeRefused(from, f, &c)
		return
	}
	if p, ok := x.procedureOf(f); ok {
		w := x.room(p.Key.Realm)
		w.offer(f.via, func() { w.machine.Barred(p.Key, from) })
	}
}

// takeRefused requeues a call from the frame in which it was returned. It does not wait for the room.
func (x *calls) takeRefused(from *registry.Member, f *frame, c *openCall) {
	r := x.routing(f)
	r.callRecord = c.in(stateRouted)
	r.uri = cmp.Or(r.uri, c.name)
	r.must = true
	refusal := waiting.Refusal{From: from, Callee: f.stamp, Reason: f.reason}
	switch f.reason {
	case waiting.AllDeclined:
		x.failNoneAvailable(&r)
		return
	case waiting.NoCallee:
		if x.resolve(&r) == nil && x.holdTime(&r) == 0 {
			x.failNoProcedure(&r)
			return
		}
	case waiting.Unavailable: // it raised no bar
		r.skip.Tried = append(r.skip.Tried, f.stamp)
		refusal = waiting.Refusal{}
	case waiting.Busy:
		refusal.Followed = r.order != nil && r.order.sentAfter(c.departure)
	}
	w := x.room(r.realm)
	if w.tryLock(f.via) {
		defer w.unlock()
		w.requeue(&r, refusal)
		return
	}
	r.via = nil
	r.own() // the frame is valid only during this call
	w.post(func() { w.requeue(&r, refusal) })
}

// Reroute returns a call from a callee here that has answered that it is not available (WAMP
// advanced profile, "Call Rerouting"). The call is sent to another callee. The delivery must own
// what it points to.
func (r *Realm) Reroute(d *Delivery) { r.takeBack(d, waiting.Unavailable) }

// Return returns a call that waited for a callee here that is leaving. The callee has not received
// it, so the call can be sent to any other one. The delivery must own what it points to.
func (r *Realm) Return(d *Delivery) { r.takeBack(d, waiting.Gone) }

func (r *Realm) takeBack(d *Delivery, why waiting.Reason) {
	x := r.node.calls
	if c, ok := d.Caller.(*remoteCaller); ok {
		c.forget()
		f := frame{
			kind: frameRefused, reason: why, call: c.call, procedure: uint64(d.Registration), stamp: d.Stamp, text: d.URI,
			flags: d.Flags, timeout: d.Timeout, skips: packSkips(&registry.Skip{Tried: d.Tried}), details: d.Details, Payload: d.Payload,
		}
		f.setKey(d.key)
		x.reply(c.to, &f)
		return
	}
	route := &routing{
		callRecord: d.record.in(stateRouted), procedure: d.Registration, uri: d.Procedure(), pattern: d.URI != "",
		details: d.Details, payload: d.Payload, flags: d.Flags &^ Queue, timeout: d.Timeout, callMemory: callMemory{must: true},
		skip: registry.Skip{Random: x.random, Tried: slices.Clone(d.Tried), Key: d.key},
	}
	route.caller = d.Caller // the callee may have made the delivery itself
	route.realm = r.name
	if why == waiting.Unavailable {
		route.skip.Tried = append(route.skip.Tried, d.Stamp)
	}
	x.requeue(route)
}

// Retry routes a call of an idempotent procedure again, after an answer that was marked as Lost. It
// never blocks and may be called from any goroutine. c and what it points to must not change until
// the call has ended. The lost callee has used its turn of a rotation, so the call gets the next
// one. If no callee takes the call within 10 s, the answer is wamp.error.canceled, since the lost
// callee may have executed the call.
func (r *Realm) Retry(c *Call) {
	route := r.routing(c)
	route.must = true
	route.owned = true
	route.order = nil
	route.original = nil
	r.node.calls.requeue(&route)
}
