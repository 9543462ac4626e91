package calls

import (
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/waiting"
	"github.com/wamp-operator/wamp-operator/router/internal/registry"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// All callers of a procedure share its rotation, the round-robin position that Procedure.RotationMu guards. To limit
// contention, the mutex is not held while a call is converted or written.
//
// The rotation is advanced before the call is offered to its callee. A local callee decides under RotationMu whether it
// accepts the call, and Delivery.Accept releases the mutex before the INVOCATION is written. So after a refusal the rotation
// is moved back before any other call has seen it. The callee's own mutex keeps its invocations in the order of the
// rotation.
//
// A call for a callee at another router is not converted or encoded for that callee by this router; see dispatchRemote.
//
// In two cases RotationMu is released before the call has a callee: the payload has to be converted for the chosen callee,
// or that callee's connection turns out to be closed. Other calls may advance the rotation meanwhile, so the choice starts
// over. The loop ends, because a payload is converted only once per serialization, and a closed callee is skipped.

// rotationState holds the state of a call that is needed only while a round-robin callee is chosen.
type rotationState struct {
	// converted caches the payload in other serializations. It is nil until the first conversion.
	converted *conversions
	// holdsRotationLock is true while this attempt holds the procedure's round-robin mutex, RotationMu.
	holdsRotationLock bool
	// interrupted is true if the round-robin mutex was released before the call had a callee, so that the choice must start
	// over.
	interrupted bool
}

// conversions caches a call's payload in each serialization, indexed by wamp.Format.
type conversions [wamp.CBOR + 1]struct {
	// payload is valid if ok is true. If the conversion was tried and has failed, the callee's session handles the error and
	// answers the call.
	payload   wamp.Payload
	tried, ok bool
}

func (r *routing) lockRotation(p *registry.Procedure) {
	if !r.holdsRotationLock {
		p.RotationMu.Lock()
		r.holdsRotationLock = true
	}
}

func (r *routing) unlockRotation(p *registry.Procedure) {
	if r.holdsRotationLock {
		r.holdsRotationLock = false
		p.RotationMu.Unlock()
	}
}

// leaveRotation releases p's round-robin mutex if it is held, and drops the copies of the payload in other serializations. A
// queued call must not keep them, since they are not charged to a memory budget.
func (r *routing) leaveRotation(p *registry.Procedure) {
	r.unlockRotation(p)
	r.converted = nil
}

// chooseUnderLock calls the given function, which picks a round-robin callee, with the procedure's round-robin mutex held.
// It calls it again if the function had to release the mutex before the call had a callee.
func (r *routing) chooseUnderLock(p *registry.Procedure, choice func() waiting.SendResult) waiting.SendResult {
	defer r.leaveRotation(p)
	for {
		r.lockRotation(p)
		r.interrupted = false
		verdict := choice()
		if !r.interrupted {
			return verdict
		}
	}
}

// takeTurn moves the round-robin cursor to e and calls send, which may release RotationMu. If send refuses the call, the
// cursor moves back. If the mutex was released without a delivery, takeTurn sets r.interrupted and returns 0, so that the
// choice starts over.
func (r *routing) takeTurn(p *registry.Procedure, e *registry.Entry, cursor *uint64, send func() waiting.Reason) waiting.Reason {
	if r.convertFor(p, e) {
		r.interrupted = true
		return 0
	}
	before := *cursor
	*cursor = e.Stamp
	why := send()
	if why == 0 {
		return 0
	}
	r.interrupted = !r.holdsRotationLock
	r.lockRotation(p)
	if *cursor == e.Stamp {
		*cursor = before
	}
	if r.interrupted {
		r.skip.Gone = append(r.skip.Gone, e.Stamp)
		return 0
	}
	return why
}

// convertFor converts the payload to the serialization of e if e is local and needs that, and reports whether it did. It
// releases RotationMu before converting.
func (r *routing) convertFor(p *registry.Procedure, e *registry.Entry) bool {
	if e.Handle == nil || r.payload.Size() == 0 {
		return false
	}
	format, limit := CalleeOf(e).Conversion(r.payload.Format)
	if format == r.payload.Format {
		return false
	}
	if r.converted == nil {
		r.converted = new(conversions)
	}
	c := &r.converted[format]
	if c.tried {
		return false
	}
	r.unlockRotation(p)
	converted, err := r.payload.InWithin(format, limit)
	c.payload = converted
	c.tried = true
	c.ok = err == nil
	return true
}

// Converted returns the payload in another serialization, if the cluster has converted it already. Callee.Deliver
// may call it once, before it copies the delivery.
func (d *Delivery) Converted(format wamp.Format) (wamp.Payload, bool) {
	all := d.converted
	if all == nil {
		return wamp.Payload{}, false
	}
	d.converted = nil
	return all[format].payload, all[format].ok
}

// Accept releases the procedure's round-robin mutex early, so that the next call can be routed. Callee.Deliver may call it
// before it writes the INVOCATION, and may then return no error but ErrGone. It does nothing on a copy of the Delivery.
func (d *Delivery) Accept() {
	if d.rotationLockHolder == d {
		d.rotationLockHolder = nil
		d.procedure.RotationMu.Unlock()
	}
}
