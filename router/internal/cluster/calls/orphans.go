package calls

import (
	"sync"
	"sync/atomic"
	"time"

	"github.com/wamp-operator/wamp-operator/router/internal/cluster/wire"
	"github.com/wamp-operator/wamp-operator/router/internal/registry"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// A cancellation can be lost when a link breaks or a forwarding router fails, and a router that has crashed sends none. So
// the callee's router looks for orphaned invocations: it asks the callers' routers which of its open calls have ended.

// OrphanCheckInterval is the interval at which a router checks its open invocations for lost cancellations. It asks the caller's
// router about each call that was open in two consecutive checks.
const OrphanCheckInterval = time.Second

type orphanChecks struct {
	// scheduled is true while the timer for the next check for lost cancellations is set. That is the case while a local
	// callee has a call from another router, except during a check.
	scheduled atomic.Bool

	mu sync.Mutex
	// openAtLastCheck holds the calls from other routers that were open at the last check for lost cancellations.
	openAtLastCheck map[remoteCall]bool
}

// scheduleOrphanCheck schedules a check for lost cancellations, after a call from another router was delivered.
func (rt *Router) scheduleOrphanCheck() {
	a := &rt.orphanChecks
	if a.scheduled.Load() || a.scheduled.Swap(true) { // the Load avoids a write to shared memory for most calls
		return
	}
	rt.clock.AfterFunc(OrphanCheckInterval, func() {
		a.scheduled.Store(false)
		rt.checkOrphanedInvocations()
	})
}

// checkOrphanedInvocations interrupts the invocations whose caller's router is disconnected, and asks the other routers whether their
// long-running calls are still open.
func (rt *Router) checkOrphanedInvocations() {
	a := &rt.orphanChecks
	a.mu.Lock()
	defer a.mu.Unlock()
	rt.invocations.drop()
	found := map[remoteCall]bool{}
	ask := map[*registry.Member]wire.CallNumbers{}
	rt.eachOpenInvocation(func(callee Callee, caller Caller) {
		c, ok := caller.(*RemoteCaller)
		if !ok {
			return
		}
		if !c.callerRouter.Connected.Load() {
			if c.abandon(callee) { // also send an error, which reaches the caller if its router reconnects
				answerLost(c, "the call was lost: the routers of its caller and its callee could not reach each other")
			}
			return
		}
		key := c.key()
		found[key] = true
		if a.openAtLastCheck[key] {
			ask[c.callerRouter] = ask[c.callerRouter].Add(c.call)
		}
	})
	for _, m := range rt.table.AllMembers() {
		if ask[m] != nil {
			wire.Send(m, nil, wire.EndedCallsQuery{Calls: ask[m]})
		}
	}
	a.openAtLastCheck = found
	if len(found) > 0 {
		rt.scheduleOrphanCheck()
	}
}

// onEndedCallsQuery tells a callee's router which of the calls that it asks about have ended. For calls that were canceled with mode
// Kill and are still unanswered, it repeats the cancellation.
func (rt *Router) onEndedCallsQuery(from *registry.Member, audit wire.EndedCallsQuery) {
	var over wire.CallNumbers
	for call := range audit.Calls.All {
		c, open := rt.open.get(call)
		if !open {
			over = over.Add(call)
		} else if c.killed {
			wire.Send(from, nil, rt.cancellation(call, c.procedure, from, &Interruption{Mode: Kill, Reason: wamp.ErrCanceled}))
		}
	}
	if over != nil {
		wire.Send(from, nil, wire.EndedCalls{Calls: over})
	}
}

// onEndedCalls interrupts the invocations whose calls have ended, according to the caller's router.
func (rt *Router) onEndedCalls(from *registry.Member, over wire.EndedCalls) {
	for call := range over.Calls.All {
		inv, ok := rt.findInvocation(remoteCall{from, call})
		if ok {
			inv.caller.abandon(inv.callee)
		}
	}
}

// abandon interrupts c's invocation at callee, and reports whether the invocation was still open.
func (c *RemoteCaller) abandon(callee Callee) bool {
	defer c.forget()
	return callee.Interrupt(&Interruption{Caller: c, Mode: KillNoWait, Reason: wamp.ErrCanceled})
}
