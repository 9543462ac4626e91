package dealer

import (
	"time"

	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// A callee may never answer an invocation whose caller has stopped waiting, and the router cannot distinguish that from slow
// work. So before it closes a session, the router waits for such an invocation only for the longest of drainTimeout,
// finishWithin and the declared call timeout. After that the invocation is "forgotten": it still counts against the callee's
// concurrency limit, but the methods Unfinished and Workloads leave it out.

// SetDrainTimeout sets how long a stopping router waits for open calls. ForgetOldCalls uses the value. Call it before the
// dealer is used.
func (d *Dealer) SetDrainTimeout(timeout time.Duration) { d.drainTimeout = timeout }

// ForgetOldCalls stops the router from waiting for old unanswered invocations before it closes the session. An invocation is
// old if its call ended for the caller longer ago than each of drainTimeout, finishWithin and the declared timeout. The
// result is the number of such invocations that OpenCalls still counts. It may be called from any goroutine.
func (cl *calleeSide) ForgetOldCalls() (forgotten int) {
	cl.mu.Lock()
	defer cl.mu.Unlock()
	if cl.abandonedInvocations == 0 {
		return 0
	}
	var due []wamp.ID // collected first, because cl.invocations must not change during the iteration
	for id, inv := range cl.invocations.All() {
		if inv.noLongerAwaited {
			forgotten++
		} else if cl.endedLongAgo(&inv) {
			due = append(due, id)
		}
	}
	for _, id := range due {
		cl.invocations.Get(id).noLongerAwaited = true
	}
	return forgotten + len(due)
}

// endedLongAgo reports whether the call of inv ended longer ago than each of drainTimeout, finishWithin and the declared
// timeout.
func (cl *calleeSide) endedLongAgo(inv *invocation) bool {
	caller, abandoned := inv.caller.(abandonedCaller)
	if !abandoned {
		return false
	}
	ago := time.Since(caller.since)
	realm := cl.dealer.realm
	reg := inv.registration
	return ago > cl.dealer.drainTimeout && ago > realm.FinishWithin(reg.match, reg.uri) && ago > realm.DeclaredTimeout(reg.id)
}
