package auth

import (
	"context"

	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// mayOmitAuthID reports whether the client has sent no authid and the authenticator may assign one, as in Crossbar.io. The
// client's ticket is then often a token that contains the name.
func (r *Realm) mayOmitAuthID(method string, a *Attempt) bool {
	return r.crossbar && a.AuthID == "" && (method == Ticket || method == WampCRA) && r.authenticators[method] != nil
}

// admitWithoutAuthID asks the authenticator about a client that has sent no authid. It refuses the client unless the
// authenticator assigns an authid.
func (r *Realm) admitWithoutAuthID(ctx context.Context, method string, a *Attempt) (Identity, error) {
	id, err := r.admitDynamic(ctx, method, a)
	if err == nil && id.AuthID == a.Guest {
		return Identity{}, &Refusal{URI: wamp.ErrNoSuchPrincipal, Message: "neither the client nor the authenticator named an authid"}
	}
	return id, err
}

// authIDArgument returns the authid to pass to an authenticator. In a realm that imitates Crossbar.io, an anonymous client's
// claimed authid is replaced by one that the router has generated, because authenticators written for Crossbar.io often
// assign whichever authid they are passed.
func (r *Realm) authIDArgument(method string, a *Attempt) any {
	switch {
	case !r.crossbar:
		return a.AuthID
	case method == Anonymous:
		return a.Guest
	}
	return textOrNull(a.AuthID)
}
