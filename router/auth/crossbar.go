package auth

import (
	"context"

	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// leavesNameOpen reports whether a client without an authid may get one from the authenticator, as in
// Crossbar.io. Its ticket is then often a token that has the name.
func (r *Realm) leavesNameOpen(method string, a *Attempt) bool {
	return r.crossbar && a.AuthID == "" && (method == Ticket || method == WampCRA) && r.authenticators[method] != nil
}

// admitNameless is admitDynamic for a client that leavesNameOpen.
func (r *Realm) admitNameless(ctx context.Context, method string, a *Attempt) (Identity, error) {
	id, err := r.admitDynamic(ctx, method, a)
	if err == nil && id.AuthID == orElse(a.name(), a.Guest) {
		return Identity{}, &Refusal{URI: wamp.ErrNoSuchPrincipal, Message: "neither the client nor the authenticator named an authid"}
	}
	return id, err
}

// askedName returns the argument authid of an authenticator. Those for Crossbar.io often answer with it, so an
// anonymous client must not choose it.
func (r *Realm) askedName(method string, a *Attempt) any {
	switch {
	case !r.crossbar:
		return a.AuthID
	case method == Anonymous:
		return a.Guest
	}
	return textOrNull(a.AuthID)
}
