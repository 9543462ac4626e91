package cluster

import "github.com/wamp-operator/wamp-operator/router/internal/base/addressed"

// Addressees returns the callees to which a call of uri can be addressed, in the order of their registration. It includes
// drained and unreachable callees, so that a client that calls all workers learns of them. It returns an *Error if this
// router is in the minority of a split, or if the policy is neither roundrobin nor random.
func (r *Realm) Addressees(uri string) ([]addressed.Callee, error) {
	return r.node.calls.Addressees(r.name, uri)
}
