package dealer

import (
	"time"

	"github.com/wamp-operator/wamp-operator/internal/budget"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/calls"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// An invocation is abandoned when its call has ended and the callee was not interrupted. The callee is still working. So
// until it answers, the invocation counts against its concurrency limit, and handovers and drains wait for the invocation. A
// callee may never answer, so abandoned invocations are limited in number, and are charged to the router's memory for
// clients. Under a concurrency limit, an interrupted invocation is abandoned too. callee_places.go and callee_forgotten.go
// limit how long the router waits for the answer.
const (
	// maxAbandoned is the maximum number of invocations that a session keeps open after their calls have ended.
	maxAbandoned = 4096
	// abandonedSize is the number of bytes charged for an abandoned invocation, including its entry in the invocation table.
	abandonedSize = 192
)

// abandonedCaller replaces the caller of an invocation whose call has ended. It drops the callee's answers.
type abandonedCaller struct {
	calls.CallerDefaults
	since time.Time
	// expiry is the timer that ends the unanswered invocation, so that it no longer counts against the callee's concurrency
	// limit. It is nil if the invocation stays open until the callee answers; see abandonTimeout.
	expiry *time.Timer
}

func (abandonedCaller) Answer(*calls.Answer)   {}
func (abandonedCaller) Open() bool             { return false }
func (abandonedCaller) Sent(uint64)            {}
func (abandonedCaller) Memory() *budget.Budget { return nil }

// abandonInvocation detaches an invocation from its caller, but keeps it open until the callee answers. If the callee
// cannot answer, the session has reached maxAbandoned or there is no memory, it ends the invocation instead, and a late
// answer is ignored. Called with mu held.
func (cl *calleeSide) abandonInvocation(id wamp.ID, inv *invocation, reason string) {
	// The further pieces of an ended call are dropped, so a callee that was not interrupted waits for them forever.
	cannotAnswer := inv.awaitsPieces() && !inv.killed
	inv.dropCopy()
	if cannotAnswer || !cl.reserveAbandoned(inv.registration) {
		inv.countInterrupted(reason)
		inv.span.End(reason)
		cl.endInvocation(id)
		return
	}
	if reason == wamp.ErrTimeout {
		inv.timedOut = true
		inv.registration.addTimedOut(1)
	}
	inv.hasRecentProgress = false
	inv.caller = abandonedCaller{since: time.Now(), expiry: cl.startAbandonTimer(id, inv, reason)}
}

// reserveAbandoned counts one more invocation that stays open after its call has ended, and reserves its memory. It returns
// false if a limit prevents that.
func (cl *calleeSide) reserveAbandoned(reg *registration) bool {
	memory := cl.dealer.limits.Calls
	switch {
	case cl.abandonedInvocations >= maxAbandoned:
		return false
	case reg.capacity() > 0:
		// Exceed the budget if necessary. Dropping the invocation would send the callee more calls than its concurrency
		// limit.
		memory.Force(abandonedSize)
	case memory.Take(abandonedSize) != nil:
		return false
	}
	cl.abandonedInvocations++
	cl.dealer.abandonedInvocations.add(cl, 1)
	return true
}

// releaseAbandoned stops counting an invocation that stayed open after its call had ended, frees its memory, and stops its
// expiry timer. It does nothing for other invocations. Called with mu held.
func (cl *calleeSide) releaseAbandoned(inv *invocation) {
	caller, ok := inv.caller.(abandonedCaller)
	if caller.expiry != nil {
		caller.expiry.Stop()
	}
	if ok {
		cl.abandonedInvocations--
		cl.dealer.abandonedInvocations.add(cl, -1)
		cl.dealer.limits.Calls.Give(abandonedSize)
	}
}
