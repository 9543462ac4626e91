package dealer

import (
	"github.com/wamp-operator/wamp-operator/router/cluster"
	"github.com/wamp-operator/wamp-operator/router/internal/base/contract"
	"github.com/wamp-operator/wamp-operator/router/session"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

var _ contract.StreamingCallee = (*Client)(nil)

// EndStreams implements contract.StreamingCallee. It may be called from any goroutine.
func (cl *Client) EndStreams(invocations []wamp.ID, reason string) {
	var callers []cluster.Caller
	var unsent []failedDelivery
	cl.mu.Lock()
	for _, id := range invocations {
		inv := cl.invocations.Get(id)
		if inv == nil || !inv.caller.Open() {
			continue
		}
		callers = append(callers, inv.caller)
		if !cl.session.Has(session.CalleeCanceling) {
			unsent = append(unsent, cl.abandonInvocation(id, inv, wamp.ErrCanceled)...)
			continue
		}
		cl.sendInterrupt(id, "killnowait", wamp.ErrCanceled)
		inv.interrupted(wamp.ErrCanceled)
		inv.span.End(wamp.ErrCanceled)
		inv.dropCopy()
		_, failed := cl.endInvocation(id)
		unsent = append(unsent, failed...)
	}
	cl.unlock(nil)
	cl.refuseDeliveries(unsent)
	for _, caller := range callers {
		caller.Answer(failure(wamp.ErrCanceled, reason))
	}
}
