package realms

import (
	"context"

	"github.com/wamp-operator/wamp-operator/router/internal/session"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

const displacedText = "another callee has taken over a procedure of this session, which does not support registration_revocation: " +
	"connect and register again"

// displace revokes a registration that has lost a conflict under the policy single. A callee that cannot be told of that would
// wait for calls forever, so it has to reconnect once its open calls have ended.
func (st *Set) displace(id, registration wamp.ID) {
	st.mu.Lock()
	h := st.handlers[id]
	st.mu.Unlock()
	if h == nil {
		return
	}
	revoked := h.dealer.Revoke(registration, wamp.ErrProcedureAlreadyExists)
	if !revoked || h.session.Has(session.CalleeRevocation) || !st.markReconnecting(h) {
		return
	}
	st.Log.Warn("ending the session of a displaced callee that does not support registration_revocation",
		"realm", h.realm.Name, "session", uint64(id))
	go func() {
		ctx, cancel := context.WithTimeout(h.session.Context(), reconnectWithin)
		defer cancel()
		h.windDown(ctx)
		h.session.Expire(displacedText)
	}()
}
