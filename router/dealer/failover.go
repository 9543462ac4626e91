package dealer

import (
	"time"

	"github.com/wamp-operator/wamp-operator/router/cluster"
	"github.com/wamp-operator/wamp-operator/router/internal/handover"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

var (
	_ handover.Callee = (*Client)(nil)
	_ handover.Caller = (*call)(nil)
)

// Unfinished implements handover.Callee.
func (cl *Client) Unfinished(registration wamp.ID, ended time.Time) (work handover.Work) {
	cl.mu.Lock()
	defer cl.mu.Unlock()
	calling := cl.callsOpen.Load() > 0
	for id, inv := range cl.invocations.All() {
		if a, abandoned := inv.caller.(abandonedCaller); inv.registration.id == registration && (!abandoned || a.since.After(ended)) {
			work.Add(handover.Work{Oldest: id, Newest: id, Calling: calling && !inv.nested && !inv.callback})
		}
	}
	return work
}

// Serving implements handover.Caller.
func (c *call) Serving() bool {
	_, invocations := c.client.OpenCalls()
	return invocations > 0
}

// admitFinishing admits a call that a callee may need in order to finish. Called with mu held.
func (cl *Client) admitFinishing(d *cluster.Delivery, inv *invocation) (term uint64, ok bool) {
	if term, inv.nested = cl.admitNested(d); !inv.nested {
		term, inv.callback = d.AdmittedAsCallback()
	}
	return term, inv.nested || inv.callback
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
