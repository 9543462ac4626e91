package cluster

// Origin returns the replica of the caller, and the number that Caller.Sent received there.
func (c *remoteCaller) Origin() (replica string, call uint64) { return c.to.Replica, c.call }

// InFlight reports whether a call of a caller here is at another replica, or on its way there. call is the last
// number that Caller.Sent received.
func (r *Realm) InFlight(call uint64) bool {
	_, ok := r.node.calls.open.get(call)
	return ok
}
