package cluster

import "github.com/wamp-operator/wamp-operator/router/cluster/registry"

// HasLease reports whether a procedure belongs to a WampService or has spec.failover, so that its callees can acquire a
// lease for background work.
func (r *Realm) HasLease(match registry.Match, uri string) bool {
	d := r.node.table.Declaration(registry.ProcedureKey{Realm: r.name, Match: match, URI: uri})
	return d != nil && (d.Service != "" || d.Failover != nil)
}
