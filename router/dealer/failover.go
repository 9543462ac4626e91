package dealer

import (
	"github.com/wamp-operator/wamp-operator/router/cluster"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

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

// termDetail is the key of the term in INVOCATION.Details.
const termDetail = "_term"

// admitNested admits the session's own call during a handover, since an invocation that it has to finish may
// need the result. Calls that were admitted so admit no others, or the handover might never end. Called with mu
// held.
func (cl *Client) admitNested(d *cluster.Delivery) (term uint64, ok bool) {
	if c, local := d.Caller.(*call); !local || c.client != cl {
		return 0, false
	}
	for _, inv := range cl.invocations.All() {
		if _, finishing := d.Finishing(inv.registration.id, cl.session.ID); finishing && !inv.nested {
			return d.Finishing(d.Registration, cl.session.ID)
		}
	}
	return 0, false
}

// withTerm adds the term to the details of an INVOCATION. It replaces a custom option of that name.
func (cl *Client) withTerm(details wamp.Dict, term uint64) wamp.Dict {
	w := wamp.StartDict(cl.session.Format(), nil)
	w.Uint(termDetail, term)
	for key, value := range details.All() {
		if key != termDetail {
			w.Value(key, value)
		}
	}
	return w.Dict()
}
