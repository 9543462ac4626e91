package auth

import "context"

// Renew verifies a fresh token for a session that has logged in with a token, and returns the renewed identity. The token
// must prove the session's current identity, so only the expiry can differ. The error is a *Refusal.
func (r *Realm) Renew(ctx context.Context, current Identity, token string) (Identity, error) {
	by := r.tokens.issuerFor(token)
	before := current.verificationOrZero().issuer
	if by == nil || before == nil || by.name != before.name || by.singleAudience != before.singleAudience {
		return Identity{}, refusedToken("this is no token of the issuer with which the session has logged in")
	}
	renewed, err := r.admitToken(ctx, &Attempt{AuthRole: current.Role.Name}, by, token)
	switch {
	case err != nil:
		return Identity{}, err
	case renewed.AuthID != current.AuthID:
		return Identity{}, refusedToken("the token has another authid than the session")
	case renewed.Role.Name != current.Role.Name:
		return Identity{}, refusedToken("the token has another role than the session")
	case !renewed.Attributes.Equivalent(current.Attributes):
		return Identity{}, refusedToken("the token has other attributes than the session")
	case renewed.PodNamespace != current.PodNamespace || current.PodNamespace != "" && renewed.Instance != current.Instance:
		return Identity{}, refusedToken("the token is bound to another pod than the session")
	}
	return renewed, nil
}
