package dealer

import (
	"time"

	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// This file has the callee's part of spec.queue. Package waiting decides which call is sent or refused.

// minPlaceTime is how long an interrupted call keeps its place without an answer, unless the declared timeout is longer.
const minPlaceTime = 30 * time.Second

// keepsPlaces reports whether an interrupted call counts for the registration's limits until the callee has answered.
func (r *registration) keepsPlaces() bool { return r.pool.Queue != nil && r.capacity() > 0 }

// keepPlace interrupts an invocation whose caller has its answer, and abandons it instead of ending it.
// Called with cl.mu held.
func (i *invocation) keepPlace(cl *calleeSide, id wamp.ID, reason string) {
	if !i.killed {
		i.killed = true
		sendInterrupt(cl.session, id, "kill", reason) // unlike killnowait, this mode asks for an answer
	}
	cl.abandonInvocation(id, i, reason)
	if cl.invocations.Get(id) == nil {
		return
	}
	i.interrupted(reason)
	i.counted = true
	i.span.End(reason)
	i.span = nil
	i.caller = abandonedCaller{since: time.Now(), expiry: cl.watchPlace(id, i)}
}

// watchPlace returns the timer that ends an invocation which keeps its place. Until then it does the work of
// watchOverdue. One timer serves both, because the last failure can be due at the moment at which the place is freed, and
// must be recorded first. Called with cl.mu held.
func (cl *calleeSide) watchPlace(id wamp.ID, inv *invocation) *time.Timer {
	reg := inv.registration
	timeout := cl.dealer.realm.DeclaredTimeout(reg.id)
	watched := inv.overdue && reg.watched && timeout > 0
	left := max(minPlaceTime, timeout)
	step := left
	if watched {
		step = timeout
	}
	var timer *time.Timer
	timer = time.AfterFunc(step, func() {
		cl.mu.Lock()
		open := cl.invocations.Get(id) != nil
		left -= step // negative after a last step that was shorter than the timeout
		if open && watched && left >= 0 && reg.isFullOfOverdue() {
			cl.recordFailure(reg, reg.health.Period())
		}
		if open && left > 0 {
			timer.Reset(min(step, left))
		} else {
			cl.endInvocation(id)
		}
		cl.unlock(nil)
	})
	return timer
}
