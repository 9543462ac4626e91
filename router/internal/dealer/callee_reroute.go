package dealer

import (
	"strings"
	"sync"

	"github.com/wamp-operator/wamp-operator/router/internal/cluster/calls"
	"github.com/wamp-operator/wamp-operator/router/internal/session"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// mayDecline reports whether a call goes to another callee if this one answers wamp.error.unavailable.
func (r *registration) mayDecline(callee *session.Session) bool {
	return callee.Has(session.CalleeReroute) || r.overloadSettings.Reroute
}

// copyDelivery copies a call that is being delivered, so that it can be rerouted or continued. Of a progressive call, only
// the details are copied: it stays with its first callee, since no other callee has received its earlier messages.
//
// Without memory for the copy, the error is a calls.NoRoom. For a reroutable call from another router, both results are
// nil instead, because sending the call back would break the order of its caller's calls. That call is delivered without a
// copy, so a wamp.error.unavailable from the callee reaches the caller.
func (cl *calleeSide) copyDelivery(reg *registration, d *calls.Delivery, term uint64) (*deliveryCopy, error) {
	reroute := reg.mayDecline(cl.session) && d.Flags&calls.Progress == 0
	size := len(d.URI) + len(d.Details.Raw)
	if reroute {
		size += d.Payload.Size()
	}
	reserved, err := cl.reserve(d, size)
	if err != nil && reroute && trackerOf(d.Caller) == nil {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	k := deliveryCopies.Get().(*deliveryCopy)
	k.term = term
	k.reroute = reroute
	k.memory = reserved
	tried := append(k.delivery.Tried[:0], d.Tried...)
	k.delivery = *d
	k.delivery.Via = nil
	k.delivery.Role = nil
	k.delivery.URI = strings.Clone(d.URI)
	k.delivery.Tried = tried
	k.delivery.Payload = wamp.Payload{}
	k.bytes = k.bytes[:0]
	k.delivery.Details.Raw = k.bytes.copy(d.Details.Raw)
	if k.reroute {
		// Keep the caller's serialization: a converted payload could be too large for a link between routers.
		k.delivery.Payload = k.bytes.copyPayload(d.Payload)
	}
	return k, nil
}

// deliveryCopies recycles the copies of calls that have ended. The copy of a rerouted call is not recycled, since the
// cluster then owns it.
var deliveryCopies = sync.Pool{New: func() any { return new(deliveryCopy) }}

func (c *deliveryCopy) release() {
	if c == nil {
		return
	}
	c.memory.release()
	if cap(c.bytes) > maxRecycled {
		return
	}
	*c = deliveryCopy{bytes: c.bytes, delivery: calls.Delivery{Tried: c.delivery.Tried[:0]}}
	deliveryCopies.Put(c)
}

// detach records in the caller's state of a call that the call is no longer at this callee. Called with mu held.
func (cl *calleeSide) detach(d *calls.Delivery) {
	c := trackerOf(d.Caller)
	if c != nil {
		c.clearCallee(cl)
	}
}

// reroute passes a call back to the cluster after this callee has answered it with wamp.error.unavailable (WAMP advanced
// profile, "Call Re-Routing").
func (cl *calleeSide) reroute(k *deliveryCopy) {
	cl.dealer.counts.rerouted.Add(1)
	cl.dealer.realm.Reroute(&k.delivery)
	k.memory.release()
}
