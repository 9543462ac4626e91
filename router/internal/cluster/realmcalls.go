package cluster

import (
	"context"
	"slices"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/netio/backlog"
	"github.com/wamp-operator/wamp-operator/internal/wampext"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/calls"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/waiting"
	"github.com/wamp-operator/wamp-operator/router/internal/registry"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// This file has the methods of a Realm that concern calls. Package calls implements them.

// Call sends a call to a callee. It returns nil if the call is on its way, or waits in the queue of
// its procedure. The answer goes to c.Caller, perhaps before Call returns.
//
// It returns a Waiter if the call must be copied and there is no memory. The caller must wait for it
// and call Call again with the same c. A call that finds no memory for long is answered with an error.
func (r *Realm) Call(c *calls.Call) calls.Waiter {
	return r.node.calls.Call(r.name, c)
}

// Continue sends a further chunk of a progressive call (a CALL with the same request ID) to its callee on another replica.
// call is the call's number, as last passed to Caller.Sent. If it returns a Waiter, the caller must wait for it and call
// Continue again. The chunk is dropped if the call has ended.
func (r *Realm) Continue(call uint64, c *calls.Call) calls.Waiter {
	return r.node.calls.Continue(call, c)
}

// Cancel interrupts a call at its callee on another replica. call is the call's number, as last passed to Caller.Sent. A
// call that no callee has received yet ends at this router. In either case, an answer follows only in the cancel mode Kill.
func (r *Realm) Cancel(call uint64, i *calls.Interruption) {
	r.node.calls.Cancel(call, i)
}

// Reroute sends a call to another callee, after a local callee has answered that it is not available (WAMP advanced profile,
// "Call Rerouting"). d must not point into buffers that are reused.
func (r *Realm) Reroute(d *calls.Delivery) {
	r.node.calls.Reroute(r.name, d)
}

// Return routes the calls again that a local callee has parked, because it has left (waiting.Gone) or is paused (waiting.Paused).
// The callee has received none of them, so any other callee may get them. It must pass all parked calls of a registration, and
// accept no call for it until Return returns. The deliveries must not point into buffers that are reused.
func (r *Realm) Return(parked []*calls.Delivery, why waiting.Reason) {
	r.node.calls.Return(r.name, parked, why)
}

// Retry routes a call of an idempotent procedure again, after its callee was lost (Answer.Lost). It never blocks and may be
// called from any goroutine. c and the data it points to must not change until the call has ended. With roundrobin, the call
// goes to the next callee in the rotation. If no callee accepts the call within 10 s, the answer is wamp.error.canceled,
// since the lost callee may have executed the call. except holds the stamps of callees that must not get the call.
func (r *Realm) Retry(c *calls.Call, except ...uint64) {
	r.node.calls.Retry(r.name, c, except...)
}

// Ended notifies the cluster that a local callee can accept more calls, as after an answer. It must be called for
// registrations whose deliveries have Delivery.Reports set. via is the connection on which the answer arrived, or nil.
func (r *Realm) Ended(via *backlog.Via, registration, session wamp.ID) {
	r.node.calls.CallEnded(via, registration, session)
}

// CallFailed records for outlier detection that a local callee has failed a call: it did not answer in time, or answered
// that it is not available. period is how often the callee had been readmitted after an ejection when the call was
// delivered. It serves to ignore calls from before the last readmission. CallFailed may be called with the callee's locks
// held.
func (r *Realm) CallFailed(h *calls.CalleeHealth, period uint32, registration, session wamp.ID) {
	r.node.calls.CallFailed(h, period, registration, session)
}

// AwaitCalls blocks until a session's earlier calls of a procedure have reached this router's callees, or are queued for a
// busy callee. Such calls may be in transit through another router, which chooses their callees. It waits at most a second.
func (r *Realm) AwaitCalls(ctx context.Context, via *backlog.Via, o *calls.Order, registration wamp.ID) {
	r.node.calls.AwaitCalls(ctx, r.name, via, o, registration)
}

// InFlight reports whether a local client's call is at another replica, or on its way there. call is the call's number, as
// last passed to Caller.Sent.
func (r *Realm) InFlight(call uint64) bool {
	return r.node.calls.InFlight(call)
}

// Withdraw removes a call from its queue if it waits at this replica and has never reached a callee. If it returns true, no
// callee will get the call, and the cluster will not answer it. call is the call's number, as last passed to Caller.Sent. No
// lock of the dealer may be held.
func (r *Realm) Withdraw(call uint64) bool {
	return r.node.calls.Withdraw(call)
}

// Waits reports whether a local client's call is in a queue of this replica. call is the call's number, as last passed to
// Caller.Sent. No lock of the dealer may be held.
func (r *Realm) Waits(call uint64) bool {
	return r.node.calls.IsQueued(call)
}

// QueueDeadline returns when a call that is queued for a busy callee times out under spec.queue. It returns false for all
// other calls. call is the call's number, as last passed to Caller.Sent. No lock of the dealer may be held.
func (r *Realm) QueueDeadline(call uint64) (time.Time, bool) {
	return r.node.calls.QueueDeadline(call)
}

// Addressees returns the callees among which a caller of uri can name the receiver of its call, in the order of their
// registration. It includes drained and unreachable callees, so that a client that calls all workers learns of them. It
// returns an *Error if this router is cut off from the majority, or if the policy is neither roundrobin nor random.
func (r *Realm) Addressees(uri string) ([]wampext.Addressee, error) {
	return r.node.calls.Addressees(r.name, uri)
}

// CanResend reports whether a call that was lost with the callee session may be retried at another callee: the
// registration's procedure is idempotent, and has another reachable callee. For a pattern registration it is enough that
// some matching URIs are idempotent. Calls of the other URIs carry the flag LastAttempt, which prevents their retry.
func (r *Realm) CanResend(registration, session wamp.ID) bool {
	p, ok := r.node.table.Procedures.Get(registration)
	if !ok {
		return false
	}
	v := p.Callees()
	return v.Flags&registry.Idempotent != 0 && v.Settings.MaxAttempts != 1 &&
		slices.ContainsFunc(v.Entries, func(e registry.Entry) bool {
			return e.Session != session && e.Member.Up.Load() && !e.Unreachable()
		})
}
