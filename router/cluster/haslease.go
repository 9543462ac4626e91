package cluster

import "github.com/wamp-operator/wamp-operator/router/cluster/registry"

// HasLease reports whether a procedure belongs to a service or has a failover, so that its callees can take a lease.
func (r *Realm) HasLease(match registry.Match, uri string) bool {
	d := r.node.table.Declaration(registry.ProcedureKey{Realm: r.name, Match: match, URI: uri})
	return d != nil && (d.Service != "" || d.Failover != nil)
}
