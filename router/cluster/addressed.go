package cluster

import "github.com/wamp-operator/wamp-operator/router/internal/base/addressed"

// Addressees returns the callees among which a caller of uri can name the receiver of its call, in the order of their
// registration. It includes drained and unreachable callees, so that a client that calls all workers learns of them. It
// returns an *Error if this router is cut off from the majority, or if the policy is neither roundrobin nor random.
func (r *Realm) Addressees(uri string) ([]addressed.Callee, error) {
	return r.node.calls.Addressees(r.name, uri)
}
