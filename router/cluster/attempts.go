package cluster

import (
	"slices"

	"github.com/wamp-operator/wamp-operator/router/cluster/registry"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// MaxAttempts returns how often an idempotent call of the URI may be delivered, or 0 if that is not
// declared.
func (r *Realm) MaxAttempts(uri string) (most int) {
	return r.node.calls.Settings(r.name, uri, r.serving(uri)).MaxAttempts
}

// CanResend reports whether a lost call of a registration may be retried at another callee: the procedure is idempotent, and
// has a reachable callee other than session. If only some URIs below a pattern are idempotent, the flag LastAttempt prevents
// retries for the others.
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
