package dealer

import (
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/waiting"
	"github.com/wamp-operator/wamp-operator/router/internal/session"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// Revoke removes a registration from the session (WAMP advanced profile, "Registration
// Revocation"). It returns false when the session does not have it. When the cluster has removed
// the registration, a client that announced the feature is notified, with the reason if there is
// one. Open invocations continue. It may be called from any goroutine.
func (cl *calleeSide) Revoke(registration wamp.ID, reason string) bool {
	cl.mu.Lock()
	reg := cl.registrations[registration]
	has := reg != nil && reg.confirmed
	cl.mu.Unlock()
	if !has {
		return false
	}
	cl.dealer.realm.Unregister(cl.session.ID, registration, func(err error) {
		if err == nil {
			cl.finishRevoke(registration, reason)
		}
	})
	return true
}

func (cl *calleeSide) finishRevoke(registration wamp.ID, reason string) {
	cl.mu.Lock()
	if cl.sessionEnded {
		cl.mu.Unlock()
		return
	}
	reg := cl.registrations[registration]
	back := cl.remove(registration)
	if reg != nil && cl.session.Has(session.CalleeRevocation) {
		w := wamp.StartDict(cl.session.Format(), nil)
		w.Uint("registration", uint64(reg.clientVisibleID))
		if reason != "" {
			w.Str("reason", reason)
		}
		_ = send(cl.session, nil, wamp.Message{Type: wamp.Unregistered, Dict: w.Dict()})
	}
	cl.mu.Unlock()
	cl.returnCalls(back, waiting.Gone)
}
