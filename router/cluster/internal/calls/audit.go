package calls

import (
	"sync"
	"sync/atomic"
	"time"

	"github.com/wamp-operator/wamp-operator/router/cluster/internal/peer"
	"github.com/wamp-operator/wamp-operator/router/cluster/internal/wire"
	"github.com/wamp-operator/wamp-operator/router/cluster/registry"
	"github.com/wamp-operator/wamp-operator/router/internal/base/flaw"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// A cancellation can be lost with a link or an owner, and a lost router sends none. So the callee's
// router audits its invocations: it asks the callers' routers which of the calls are over.

// AuditInterval is the time between audits. A call is asked about when two in a row have found it.
const AuditInterval = time.Second

type audits struct {
	// scheduled is true while a callee here has a call from another router, except during an audit.
	scheduled atomic.Bool

	mu sync.Mutex
	// found are the calls that the last audit has found.
	found map[remoteCall]bool
}

// auditLater schedules an audit after a call from another router was delivered.
func (x *Router) auditLater() {
	a := &x.audits
	if a.scheduled.Load() || a.scheduled.Swap(true) { // the Load saves most calls a write to shared memory
		return
	}
	x.clock.AfterFunc(AuditInterval, func() {
		a.scheduled.Store(false)
		x.audit()
	})
}

// audit ends the invocations of callers whose router is lost, and asks about the others.
func (x *Router) audit() {
	if flaw.Is(flaw.NoAudit) {
		return
	}
	a := &x.audits
	a.mu.Lock()
	defer a.mu.Unlock()
	x.invocations.drop()
	found := map[remoteCall]bool{}
	ask := map[*registry.Member]wire.Numbers{}
	x.pending(func(callee Callee, caller Caller) {
		c, ok := caller.(*remoteCaller)
		if !ok {
			return
		}
		if !c.to.Connected.Load() {
			if c.abandon(callee) { // the answer matters if the links return
				answerLost(c, "the call was lost: the routers of its caller and its callee could not reach each other")
			}
			return
		}
		key := c.key()
		found[key] = true
		if a.found[key] {
			ask[c.to] = ask[c.to].Add(c.call)
		}
	})
	for _, m := range x.table.AllMembers() {
		if ask[m] != nil {
			peer.Send(m, nil, wire.Audit{Calls: ask[m]})
		}
	}
	a.found = found
	if len(found) > 0 {
		x.auditLater()
	}
}

// onAudit answers with the calls that are over, and repeats the cancellations that wait for an answer.
func (x *Router) onAudit(from *registry.Member, audit wire.Audit) {
	var over wire.Numbers
	for call := range audit.Calls.All {
		c, open := x.open.get(call)
		if !open {
			over = over.Add(call)
		} else if c.killed {
			peer.Send(from, nil, x.cancellation(call, c.procedure, from, &Interruption{Mode: Kill, Reason: wamp.ErrCanceled}))
		}
	}
	if over != nil {
		peer.Send(from, nil, wire.Over{Calls: over})
	}
}

// onOver interrupts the calls that their caller's router no longer has.
func (x *Router) onOver(from *registry.Member, over wire.Over) {
	for call := range over.Calls.All {
		inv, ok := x.findInvocation(remoteCall{from, call})
		if ok {
			inv.caller.abandon(inv.callee)
		}
	}
}

// abandon interrupts the call at its callee, and reports whether the callee had it.
func (c *remoteCaller) abandon(callee Callee) bool {
	defer c.forget()
	return callee.Interrupt(&Interruption{Caller: c, Mode: KillNoWait, Reason: wamp.ErrCanceled})
}
