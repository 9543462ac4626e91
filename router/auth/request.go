package auth

import (
	"context"
	"crypto/sha256"
	"crypto/subtle"
)

// Requests that prove who they come from by themselves, without a challenge.

// AdmitAnonymous is Admit for a request without credentials. It is quick where anonymous clients are
// admitted.
func (r *Realm) AdmitAnonymous(ctx context.Context, a *Attempt) (Identity, error) {
	byCookie, _ := r.sessionCookie(a)
	if r.anonymous != nil && byCookie == nil && len(a.Methods) == 1 && !r.tokens.any() { // which may be in a cookie
		return Identity{AuthID: a.Guest, Method: Anonymous, Provider: static, Role: r.anonymous}, nil
	}
	return r.Admit(ctx, a)
}

// AdmitTicket authenticates a request with a ticket. When it names no principal, the ticket
// identifies it, if it is no token of an issuer; an authenticator then gets an empty authid. Cookies do
// not count: browsers add them to every request.
func (r *Realm) AdmitTicket(ctx context.Context, a *Attempt, ticket string) (Identity, error) {
	a.Methods, a.ignoresCookies = []string{Ticket}, true
	a.Challenge = func(string, map[string]any) (string, map[string]any, error) { return ticket, nil, nil }
	if a.AuthID != "" {
		return r.Admit(ctx, a)
	}
	if id, presented, err := r.admitPresented(ctx, a); presented {
		return id, err
	}
	digest := sha256.Sum256([]byte(ticket))
	var owner *principal
	for _, p := range r.order { // all of them, so that the time does not depend on the ticket
		if p.ticket != nil && subtle.ConstantTimeCompare(digest[:], p.ticket.digest[:]) == 1 && owner == nil {
			owner = p
		}
	}
	switch {
	case owner != nil:
		return owner.identity(Ticket), nil
	case r.authenticators[Ticket] != nil:
		return r.admitDynamic(ctx, Ticket, a)
	}
	if by := r.tokens.of(ticket); by != nil {
		return r.admitToken(ctx, a, by, ticket)
	}
	if foreign := r.foreignToken(ticket); foreign != nil {
		return Identity{}, foreign
	}
	return Identity{}, denied()
}

// AdmitProof authenticates a request that was signed with the secret of a principal with WAMP-CRA. Proves reports
// whether a secret is the right one. It is called for unknown names too.
func (r *Realm) AdmitProof(authID string, proves func(secret []byte) bool) (Identity, error) {
	return r.AdmitSigned(SignedRequest{AuthID: authID, Proves: proves})
}
