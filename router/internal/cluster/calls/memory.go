package calls

import (
	"strings"

	"github.com/wamp-operator/wamp-operator/internal/budget"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/waiting"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/wire"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

const (
	// CopyOverhead is the number of bytes charged for a copy of a call in addition to its payload and details.
	CopyOverhead = 256
	// waitOverhead is the number of bytes charged for the bookkeeping of a waiting call, in addition to CopyOverhead.
	waitOverhead = 768
	// queueOverhead is the number of bytes charged for a minimal waiting.Queue and its map entries, not counting its URI.
	queueOverhead = 1280
)

// callMemory tracks the memory that a call has charged to its caller's budget. freeMemory returns all of it.
type callMemory struct {
	mayExceedBudget bool // copy the call even if the memory budget is used up
	ownsContent     bool // details, payload and uri are copies that belong to the call
	// chargedForQueue is true if the memory of the call's queue is charged to this call, now or when the call is copied.
	chargedForQueue bool
	// overhead is the number of bytes charged for bookkeeping, and content the number charged for the copy of the call.
	overhead, content int
	// buffer holds the copied payload. It is nil if the call uses the caller's own copy.
	buffer *budget.Buffer
}

// size returns the number of bytes that are charged for a copy of the call.
func (r *routing) size() int {
	return CopyOverhead + len(r.uri) + len(r.details.Raw) + r.payload.Size()
}

// copyContent copies the call's content out of its message or frame, and charges the caller's budget. If the budget is used up, it
// returns a Waiter. freeMemory must be called when the call has been sent or has ended.
func (r *routing) copyContent() Waiter {
	if r.ownsContent {
		return nil
	}
	overhead := waitOverhead
	if q := r.queue(); q != nil && q.HasPolicy() {
		overhead += waiting.PolicyOverhead
	}
	if r.chargedForQueue {
		overhead += queueOverhead + len(r.uri)
	}
	content := 0
	shared := r.shareCopy()
	if !shared {
		content = r.size()
	}
	if r.mayExceedBudget {
		r.caller.Memory().Force(overhead + content)
	} else {
		full := r.caller.Memory().Take(overhead + content)
		if full != nil {
			return full
		}
	}
	r.overhead = overhead
	r.content = content
	if !shared {
		r.buffer = budget.NewBuffer(r.payload.Size())
		r.payload.Args = r.buffer.Add(r.payload.Args)
		r.payload.Kwargs = r.buffer.Add(r.payload.Kwargs)
	}
	r.details = r.details.Clone()
	r.uri = strings.Clone(r.uri)
	r.original = nil
	r.ownsContent = true
	r.mayExceedBudget = true
	return nil
}

// ChargeQueueMemory charges the memory of the call's queue to the caller's budget. It implements waiting.Request.
func (r *routing) ChargeQueueMemory() {
	if r.ownsContent && !r.chargedForQueue {
		size := queueOverhead + len(r.uri)
		r.caller.Memory().Force(size)
		r.overhead += size
	}
	r.chargedForQueue = true
}

// shareCopy saves memory by making r use the payload that the dealer keeps for resending an idempotent call. It returns
// false if the dealer keeps none.
func (r *routing) shareCopy() bool {
	payload, ok := r.caller.RetainedPayload()
	if ok {
		r.payload = payload
		r.buffer = nil
		r.caller.Memory().Give(r.content)
		r.content = 0
	}
	return ok
}

// freeMemory returns the memory of the call to the budget.
func (r *routing) freeMemory() {
	if r.buffer != nil {
		r.buffer.Free()
		r.buffer = nil
	}
	taken := r.overhead + r.content
	if taken > 0 {
		r.caller.Memory().Give(taken)
		r.overhead = 0
		r.content = 0
	}
}

// refuseForbidden fails r if its caller no longer has permission for it, and reports whether it did. It is used for calls
// that had to wait, or were lost with their callee.
func (rt *Router) refuseForbidden(r *routing) bool {
	if !r.caller.Open() {
		return false
	}
	refusal := r.caller.Refusal(rt.procedureName(r))
	if refusal == nil {
		return false
	}
	if refusal.URI == wamp.ErrUnavailable {
		r.fail(refusal.URI, refusal.Message)
		return true
	}
	text := refusal.Message
	if r.lostAttempts > 0 {
		text += "; the call was lost with its callee, which may have executed it, and is not sent again"
	}
	answerError(r.caller, refusal.URI, text)
	return true
}

// copyFrame returns a copy of a frame that cannot be sent or handled at once. freeFrame must be
// called when the copy is no longer needed.
func (rt *Router) copyFrame(f *wire.Frame) *wire.Frame {
	rt.Memory.Force(copySize(f))
	return f.Copy()
}

// freeFrame returns the memory of a frame from copyFrame to the budget.
func (rt *Router) freeFrame(f *wire.Frame) { rt.Memory.Give(copySize(f)) }

// copySize returns the number of bytes that are charged for a copy of f.
func copySize(f *wire.Frame) int { return CopyOverhead + f.ContentSize() }
