package dealer

import "github.com/wamp-operator/wamp-operator/router/wamp"

// Unfinished returns the number of invocations of a registration that the callee has not answered. It includes
// those that have timed out, and those from before an UNREGISTER.
func (cl *Client) Unfinished(registration wamp.ID) (n int) {
	cl.mu.Lock()
	defer cl.mu.Unlock()
	if reg := cl.registrations[registration]; reg != nil {
		return reg.open
	}
	for _, inv := range cl.invocations.All() {
		if inv.registration.id == registration {
			n++
		}
	}
	return n
}
