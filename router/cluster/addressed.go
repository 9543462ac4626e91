package cluster

import "github.com/wamp-operator/wamp-operator/router/internal/base/addressed"

// Addressees returns the callees that a call of the URI can name, in the order of their registration. Callees that are drained
// or cannot be reached are among them, so that a caller of all learns of those. It returns an *Error in a minority, and for a
// policy other than roundrobin and random.
func (r *Realm) Addressees(uri string) ([]addressed.Callee, error) {
	return r.node.calls.Addressees(r.name, uri)
}
