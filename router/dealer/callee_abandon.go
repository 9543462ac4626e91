package dealer

import (
	"time"

	"github.com/wamp-operator/wamp-operator/router/cluster"
	"github.com/wamp-operator/wamp-operator/router/internal/base/budget"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// An invocation is abandoned when its call has ended and the callee was not interrupted. The callee still
// works on it, so it counts for the callee's concurrency, for a handover and for a drain until the callee
// answers. A callee may never answer, so these invocations are limited and count as client memory.
// With spec.queue, an interrupted invocation is abandoned too. callee_places.go and callee_forgotten.go bound the waits.
const (
	// maxAbandoned is how many abandoned invocations a session keeps.
	maxAbandoned = 4096
	// abandonedSize is what one of them counts, with its share of the ring.
	abandonedSize = 192
)

// abandonedCaller drops answers that are no longer wanted.
type abandonedCaller struct {
	since time.Time
	// expiry frees the place of the invocation. It is nil if the place stays until the callee answers; see placeTime.
	expiry *time.Timer
}

func (abandonedCaller) Answer(*cluster.Answer) {}
func (abandonedCaller) Open() bool             { return false }
func (abandonedCaller) Sent(uint64)            {}
func (abandonedCaller) Room() cluster.Waiter   { return nil }

func (abandonedCaller) Memory() *budget.Budget        { return nil }
func (abandonedCaller) Role() []byte                  { return nil }
func (abandonedCaller) Refusal(string) *cluster.Error { return nil }

// abandonInvocation detaches an invocation from its caller. Beyond the limits it ends the invocation,
// and a late answer is ignored. Called with mu held.
func (cl *calleeSide) abandonInvocation(id wamp.ID, inv *invocation, reason string) {
	inv.dropCopy()
	if !cl.reserveAbandoned(inv.registration) {
		inv.interrupted(reason)
		inv.span.End(reason)
		cl.endInvocation(id)
		return
	}
	if reason == wamp.ErrTimeout {
		inv.overdue = true
		inv.registration.addOverdue(1)
	}
	inv.progressed = false
	inv.caller = abandonedCaller{since: time.Now(), expiry: cl.watchPlace(id, inv, reason)}
}

// reserveAbandoned reports whether the session may keep one more abandoned invocation, and counts it.
func (cl *calleeSide) reserveAbandoned(reg *registration) bool {
	memory := cl.dealer.limits.Calls
	switch {
	case cl.abandoned >= maxAbandoned:
		return false
	case reg.capacity() > 0:
		memory.Force(abandonedSize) // the callee must not get more calls than its concurrency
	case memory.Take(abandonedSize) != nil:
		return false
	}
	cl.abandoned++
	cl.dealer.abandoned.add(cl, 1)
	return true
}

// releaseAbandoned returns the memory of an invocation that has ended, if it was abandoned. Called with
// mu held.
func (cl *calleeSide) releaseAbandoned(inv *invocation) {
	caller, ok := inv.caller.(abandonedCaller)
	if caller.expiry != nil {
		caller.expiry.Stop()
	}
	if ok {
		cl.abandoned--
		cl.dealer.abandoned.add(cl, -1)
		cl.dealer.limits.Calls.Give(abandonedSize)
	}
}
