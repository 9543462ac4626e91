package dealer

import (
	"cmp"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/view"
	"github.com/wamp-operator/wamp-operator/router/internal/calllog"
	"github.com/wamp-operator/wamp-operator/router/internal/session"
)

// isSlow reports whether the given run time exceeds the latency target of the invocation's procedure, or view.SlowAfter if
// there is no target.
func (i *invocation) isSlow(ran time.Duration) bool {
	switch {
	case i.registration == nil:
		return false
	case i.registration.callStats == nil:
		return ran > view.SlowAfter
	}
	return ran > i.registration.callStats.procedureStats.slowAfter()
}

// recordDelivery adds a failed or slow invocation to the call log, with the name of this callee. Called with mu held.
func (cl *calleeSide) recordDelivery(inv *invocation, errorURI string) {
	ref := refOf(inv.caller)
	if ref == (CallRef{}) {
		return
	}
	cl.dealer.endedCalls.AddDelivery(calllog.Delivery{
		Ref:   calllog.Ref{Router: ref.Replica, Session: uint64(ref.Caller), Number: cmp.Or(ref.Number, uint64(ref.Request))},
		Realm: cl.dealer.name, Procedure: inv.registration.uri, Error: errorURI, Instance: cl.name(), Ran: inv.age(),
	})
	if reg := inv.registration; reg.callStats != nil && inv.since != 0 && view.IsRejection(errorURI) {
		cl.dealer.endedCalls.AddRejection(calllog.Callee{
			Realm: cl.dealer.name, Procedure: calllog.Pattern{Match: reg.match, URI: reg.uri},
			Session: uint64(cl.session.ID), Instance: cl.name(), Calls: &reg.callStats.Times,
		}, errorURI, reg.callStats.recent.Calls())
	}
}

// logInvocationTimeout logs that this callee has not answered a call in time. Called with mu held.
func (cl *calleeSide) logInvocationTimeout(inv *invocation) {
	identity := &cl.session.Identity
	cl.dealer.logTimeout("call timed out at its callee", inv.registration.uri, "ran", inv.age().Round(time.Millisecond),
		"instance", session.TruncateName(identity.Instance), "authid", session.TruncateName(identity.AuthID), "session", uint64(cl.session.ID))
}
