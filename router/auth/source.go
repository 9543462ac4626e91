package auth

import "github.com/wamp-operator/wamp-operator/internal/rules/permissions"

// userSource keeps the users of an issuer or authenticator apart from the realm's other users.
type userSource struct {
	rules permissions.Source
	// principals holds the realm's principals by authid.
	principals map[string]*principal
}

// checkAuthID returns a *Refusal if a client of this source with that authid could be taken for another user.
func (s *userSource) checkAuthID(authID string) error {
	if text := s.rules.Refusal(authID, s.principals[authID] != nil); text != "" {
		return refusedToken("%s", text)
	}
	return nil
}
