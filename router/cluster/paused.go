package cluster

import "github.com/wamp-operator/wamp-operator/router/cluster/registry"

// paused reports whether calls for a callee must wait: it is away, finishing its calls, or has no term.
func (x *calls) paused(p *registry.Procedure, v *registry.CalleeList, e *registry.Entry) bool {
	if !v.Guarded || e.Member != x.self {
		return v.Paused(e)
	}
	_, ok := x.table.Admits(p, e.Stamp, x.clock.Now)
	return !ok
}
