package cluster

import (
	"strings"

	"github.com/wamp-operator/wamp-operator/router/internal/waiting"
)

// copyOverhead is the size that a copy of a call counts in addition to its payload and details.
const copyOverhead = 256

// placeOverhead is the size of the routing and the place of a waiting call, beyond copyOverhead.
const placeOverhead = 768

// size returns the size that a copy of the call counts.
func (r *routing) size() int {
	return copyOverhead + len(r.uri) + len(r.details.Raw) + r.payload.Size()
}

// own makes a call independent of its message or frame. If there is no memory for the copy, it
// returns what to wait for. freeMemory must be called when the call is on its way or over.
func (r *routing) own() Waiter {
	if r.owned {
		return nil
	}
	size, shared := placeOverhead, r.shareCopy()
	if !shared {
		size += r.size()
	}
	if memory := r.caller.Memory(); r.must {
		memory.Force(size)
	} else if full := memory.Take(size); full != nil {
		return full
	}
	if r.memory = size; !shared {
		b := waiting.NewBuffer(r.payload.Size())
		r.place.buffer, r.payload.Args, r.payload.Kwargs = b, b.Add(r.payload.Args), b.Add(r.payload.Kwargs)
	}
	r.owned, r.must, r.details, r.uri = true, true, r.details.Clone(), strings.Clone(r.uri)
	if r.describe != nil { // its results are stored again
		d := *r.describe
		d.Via, d.URI, d.Details, d.Payload, d.Must = nil, r.uri, r.details, r.payload, true
		r.describe = &d
	}
	return nil
}

// shareCopy uses the copy that the caller keeps of an idempotent call, and reports whether there is one.
func (r *routing) shareCopy() bool {
	c, ok := r.caller.(waitingCaller)
	if !ok {
		return false
	}
	payload, ok := c.Copy()
	if ok {
		r.payload, r.place.buffer = payload, nil
		if r.memory > placeOverhead {
			r.caller.Memory().Give(r.memory - placeOverhead)
			r.memory = placeOverhead
		}
	}
	return ok
}

// freeMemory returns the memory that own has taken to the budget.
func (r *routing) freeMemory() {
	if b := r.place.buffer; b != nil {
		r.place.buffer = nil
		b.Free()
	}
	if r.memory > 0 {
		r.caller.Memory().Give(r.memory)
		r.memory = 0
	}
}

// refuseForbidden answers a call that its caller may not make any more, and reports whether it did.
// It is used for calls that had to wait, or were lost with their callee.
func (x *calls) refuseForbidden(r *routing) bool {
	if !r.caller.Open() {
		return false
	}
	refusal := r.caller.Refusal(x.procedureName(r))
	if refusal == nil {
		return false
	}
	text := refusal.Message
	if r.lost > 0 {
		text += "; the call was lost with its callee, which may have executed it, and is not sent again"
	}
	answerError(r.caller, refusal.URI, text)
	return true
}

// copyFrame returns a copy of a frame that cannot be sent or handled at once. freeFrame must be
// called when the copy is no longer needed.
func (x *calls) copyFrame(f *frame) *frame {
	x.memory.Force(f.copySize())
	return f.clone()
}

// freeFrame returns the memory of a copied frame.
func (x *calls) freeFrame(f *frame) { x.memory.Give(f.copySize()) }

// copySize returns the size that a copy of a frame counts.
func (f *frame) copySize() int { return copyOverhead + len(f.details.Raw) + f.Size() }
