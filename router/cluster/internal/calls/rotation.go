package calls

import (
	"github.com/wamp-operator/wamp-operator/router/cluster/registry"
	"github.com/wamp-operator/wamp-operator/router/internal/shared/waiting"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// All callers of a procedure share its rotation, so RotationMu is not held while a call is converted or written.
//
// A turn is recorded before the call is offered to its callee. A callee here decides under the lock whether it takes
// the call, and Delivery.Accept releases the lock before the INVOCATION is written. So a turn that is refused is taken
// back before any other call has seen it. The callee's own lock keeps its invocations in the order of their turns.
//
// A link's reader converts no large payload here. The callee's session does that, after the lock is released.
//
// A turn for a callee at another router is neither converted nor encoded for that callee here; see dealAway.
//
// In two cases the lock is released before the call has a callee: the payload has to be converted for the chosen
// callee, or the connection of that callee turns out to be closed. Other calls may take turns meanwhile, so the choice
// begins again. A payload is converted once for each serialization, and a lost callee is skipped, so that ends.

// rotationState is the part of a routing that only an attempt in a rotation uses.
type rotationState struct {
	// converted is nil until the payload has been converted.
	converted *conversions
	// holdsRotation reports that this attempt holds the RotationMu of its procedure.
	holdsRotation bool
	// interrupted reports that the lock was released during a choice, and that the call has no callee yet.
	interrupted bool
}

// conversions has the payload of a call by serialization.
type conversions [wamp.CBOR + 1]struct {
	// payload is valid if ok. A conversion that was tried and has failed is left to the callee, which answers the call.
	payload   wamp.Payload
	tried, ok bool
}

func (r *routing) lockRotation(p *registry.Procedure) {
	if !r.holdsRotation {
		p.RotationMu.Lock()
		r.holdsRotation = true
	}
}

func (r *routing) unlockRotation(p *registry.Procedure) {
	if r.holdsRotation {
		r.holdsRotation = false
		p.RotationMu.Unlock()
	}
}

// leaveRotation ends an attempt. A call that goes on to wait must not keep its conversions, which no budget counts.
func (r *routing) leaveRotation(p *registry.Procedure) {
	r.unlockRotation(p)
	r.converted = nil
}

// rotate runs choice with RotationMu held, until it is not interrupted.
func (r *routing) rotate(p *registry.Procedure, choice func() waiting.Verdict) waiting.Verdict {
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

// takeTurn moves a cursor of the rotation to a callee and calls send, which may release RotationMu. If send refuses,
// the cursor moves back. If the choice is interrupted, takeTurn returns 0 to end it.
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
	r.interrupted = !r.holdsRotation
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

// convertFor converts the payload for a callee here that needs that, and reports whether it did. It releases RotationMu first.
func (r *routing) convertFor(p *registry.Procedure, e *registry.Entry) bool {
	if e.Handle == nil || r.payload.Size() == 0 {
		return false
	}
	if r.via.TooMuchWork(r.payload.Size()) && r.via.MayBeLinkReader() {
		return false // the callee's session converts it
	}
	format, limit := sessionOf(e).Conversion(r.payload.Format)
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

// Accept lets the next call of the procedure take its turn. Callee.Deliver may call it before it writes the INVOCATION,
// and can then return no error but ErrGone. It does nothing for a copy of the delivery.
func (d *Delivery) Accept() {
	if d.rotationHolder == d {
		d.rotationHolder = nil
		d.procedure.RotationMu.Unlock()
	}
}
