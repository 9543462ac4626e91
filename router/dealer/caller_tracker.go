package dealer

import (
	"sync/atomic"

	"github.com/wamp-operator/wamp-operator/router/cluster"
)

// callTracker records whether a call by a caller on this replica is open, and where it is. Code that ends
// a call sets over before it reads the location. Code that delivers a call stores the
// location before it checks whether the call has ended. So a call that has ended is interrupted
// wherever it is.
type callTracker struct {
	over atomic.Bool
	// killed is set when the caller canceled the call. With mode kill it waits for the callee's
	// answer. When another callee gets the call later, the call ends instead.
	killed atomic.Bool
	// callee is the callee when it is on this replica, and invocation the id of the INVOCATION
	// there; 0 while the call is queued.
	callee     atomic.Pointer[calleeSide]
	invocation atomic.Uint64
	// sentNumber is the number of the call when it was last sent to another replica; 0 when it was
	// not.
	sentNumber atomic.Uint64
	// copy is set while the call may be sent again after its callee is lost.
	copy atomic.Pointer[callCopy]
}

// Open implements cluster.Caller.
func (c *callTracker) Open() bool { return !c.over.Load() }

// Sent implements cluster.Caller.
func (c *callTracker) Sent(number uint64) {
	for {
		now := c.sentNumber.Load()
		if number <= now || c.sentNumber.CompareAndSwap(now, number) {
			return // of two concurrent numbers the later one is valid
		}
	}
}

// deliverable reports whether the call may be delivered.
func (c *callTracker) deliverable() bool { return !c.over.Load() && !c.killed.Load() }

// leftCallee records that the callee on this replica returned the call.
func (c *callTracker) leftCallee(cl *calleeSide) {
	c.invocation.Store(0)
	c.callee.CompareAndSwap(cl, nil)
}

// interrupt cancels the call at its callee, on any replica. With mode Kill it returns false when no
// callee has the call.
func (c *callTracker) interrupt(realm Realm, i *cluster.Interruption) bool {
	cl := c.callee.Load()
	if cl != nil && cl.Interrupt(i) {
		return true
	}
	number := c.sentNumber.Load()
	if number != 0 {
		realm.Cancel(number, i)
		return true
	}
	return false
}

// trackerOf returns the tracker of a call by a caller on this replica, or nil.
func trackerOf(c cluster.Caller) *callTracker {
	switch c := c.(type) {
	case *call:
		return &c.callTracker
	case *internalCall:
		return &c.callTracker
	}
	return nil
}
