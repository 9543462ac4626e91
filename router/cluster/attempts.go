package cluster

import (
	"slices"

	"github.com/wamp-operator/wamp-operator/router/cluster/registry"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// MaxAttempts returns how often an idempotent call of the URI may be delivered, or 0 if no WampProcedure or WampService sets
// that limit.
func (r *Realm) MaxAttempts(uri string) (most int) {
	return r.node.calls.Settings(r.name, uri, r.procedureForCall(uri)).MaxAttempts
}

// CanResend reports whether a call that was lost with the callee session may be retried at another callee: the
// registration's procedure is idempotent, and has another reachable callee. For a pattern registration it is enough that
// some matching URIs are idempotent. Calls of the other URIs carry the flag LastAttempt, which prevents their retry.
func (r *Realm) CanResend(registration, session wamp.ID) bool {
	p, ok := r.node.table.Procedures.Get(registration)
	if !ok {
		return false
	}
	v := p.Callees()
	return v.Flags&registry.Idempotent != 0 && v.Settings.MaxAttempts != 1 &&
		slices.ContainsFunc(v.Entries, func(e registry.Entry) bool {
			return e.Session != session && e.Member.Up.Load() && !e.Unreachable()
		})
}
