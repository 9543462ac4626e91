package dealer

import (
	"time"

	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// A callee may never answer an abandoned invocation, and nothing distinguishes that from work that goes on. The end of a
// session waits for such an invocation only as long as a setting says that work may take. After that it is forgotten: it
// keeps its place in the callee's concurrency, but Unfinished and Workloads leave it out.

// SetDrainTimeout sets the drainTimeout of the router, for ForgetOldCalls. Call it before the dealer is used.
func (d *Dealer) SetDrainTimeout(timeout time.Duration) { d.drainTimeout = timeout }

// ForgetOldCalls forgets the invocations whose calls ended longer ago than drainTimeout, finishWithin and the declared
// timeout. It returns how many of the invocations in OpenCalls are forgotten. It may be called from any goroutine.
func (cl *calleeSide) ForgetOldCalls() (forgotten int) {
	cl.mu.Lock()
	defer cl.mu.Unlock()
	if cl.abandoned == 0 {
		return 0
	}
	var due []wamp.ID // the ring must not change while it is iterated
	for id, inv := range cl.invocations.All() {
		if inv.forgotten {
			forgotten++
		} else if cl.endedLongAgo(&inv) {
			due = append(due, id)
		}
	}
	for _, id := range due {
		cl.invocations.Get(id).forgotten = true
	}
	return forgotten + len(due)
}

// endedLongAgo reports whether an invocation is abandoned, and due to be forgotten.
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
