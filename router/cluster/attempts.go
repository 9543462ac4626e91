package cluster

import (
	"slices"

	"github.com/wamp-operator/wamp-operator/router/cluster/registry"
	"github.com/wamp-operator/wamp-operator/router/pattern"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// MaxAttempts returns how often an idempotent call of the URI may be delivered, or 0 if that is not
// declared.
func (r *Realm) MaxAttempts(uri string) (most int) {
	table := r.node.table
	exact := table.Declaration(r.key(registry.Exact, uri))
	if exact != nil {
		return maxAttempts(exact)
	}
	p := r.serving(uri)
	if p != nil {
		return maxAttempts(table.Declaration(p.Key))
	}
	// The last callee of a pattern was lost, and any that matches may get the call next.
	for key, d := range table.Declarations() {
		n := maxAttempts(d)
		if n > 0 && (most == 0 || n < most) && key.Realm == r.name && pattern.Matches(key.Match, key.URI, uri) {
			most = n
		}
	}
	return most
}

func maxAttempts(d *registry.Declaration) int {
	if d == nil || d.Failover == nil {
		return 0
	}
	return d.Failover.MaxAttempts
}

// CanResend reports whether calls of a registration may be delivered again, and a reachable callee other
// than the session can take them.
func (r *Realm) CanResend(registration, session wamp.ID) bool {
	p, ok := r.node.table.Procedures.Get(registration)
	if !ok {
		return false
	}
	v := p.Callees()
	return v.Flags&registry.Idempotent != 0 && maxAttempts(r.node.table.Declaration(p.Key)) != 1 &&
		slices.ContainsFunc(v.Entries, func(e registry.Entry) bool {
			return e.Session != session && e.Member.Up.Load() && !e.Unreachable()
		})
}
