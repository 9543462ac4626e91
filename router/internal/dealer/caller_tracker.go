package dealer

import (
	"sync/atomic"

	"github.com/wamp-operator/wamp-operator/router/internal/cluster/calls"
)

// callTracker records whether a call by a caller on this router is open, and where the call is. Code that ends a call sets
// the field ended before it reads the location. Code that delivers a call stores the location before it reads ended. So a
// call that has ended is interrupted wherever it is.
type callTracker struct {
	ended atomic.Bool
	// killed is true if the caller has canceled the call. With mode kill, the call stays open until the callee answers, but
	// ends if it would be sent to another callee.
	killed atomic.Bool
	// callee is the call's callee if that is on this router, and otherwise nil. invocation is the id of the INVOCATION at
	// that callee, or 0 while the call is queued.
	callee     atomic.Pointer[calleeSide]
	invocation atomic.Uint64
	// clusterCallID is the id that the cluster assigned when it last queued the call or sent it to another router, or 0.
	clusterCallID atomic.Uint64
	// copy holds a copy of the call for as long as the call may be resent after the loss of its callee. Otherwise it is nil.
	copy atomic.Pointer[callCopy]
	// duplicate is the latest second delivery of the call, or nil; see caller_duplicate.go.
	duplicate atomic.Pointer[duplicate]
}

// Open reports whether the call has not ended yet. It implements calls.Caller.
func (c *callTracker) Open() bool { return !c.ended.Load() }

// Sent records the id that the cluster assigned when it queued the call or sent it to another router. It implements
// calls.Caller.
func (c *callTracker) Sent(number uint64) {
	for {
		now := c.clusterCallID.Load()
		if number <= now || c.clusterCallID.CompareAndSwap(now, number) {
			return // if calls of Sent race, the higher number wins
		}
	}
}

// deliverable reports whether the call has neither ended nor been canceled.
func (c *callTracker) deliverable() bool { return !c.ended.Load() && !c.killed.Load() }

// clearCallee records that the call is no longer at the local callee cl.
func (c *callTracker) clearCallee(cl *calleeSide) {
	c.invocation.Store(0)
	c.callee.CompareAndSwap(cl, nil)
}

// interrupt cancels the call at its callee, on any router. It returns false if the call is not at a local callee, and the
// cluster has neither queued it nor sent it to another router.
func (c *callTracker) interrupt(realm Realm, i *calls.Interruption) bool {
	c.duplicate.Load().interrupt(i.Reason)
	return c.interruptDelivery(realm, i)
}

// interruptDelivery is like interrupt, but leaves the call's duplicate alone.
func (c *callTracker) interruptDelivery(realm Realm, i *calls.Interruption) bool {
	cl := c.callee.Load()
	if cl != nil && cl.Interrupt(i) {
		return true
	}
	number := c.clusterCallID.Load()
	if number != 0 {
		realm.Cancel(number, i)
		return true
	}
	return false
}

// trackerOf returns the tracker of c, or nil if the caller is not on this router.
func trackerOf(c calls.Caller) *callTracker {
	switch c := c.(type) {
	case *call:
		return &c.callTracker
	case *internalCall:
		return &c.callTracker
	case *duplicate:
		return &c.tracker
	}
	return nil
}
