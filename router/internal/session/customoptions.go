package session

import (
	"strings"

	"github.com/wamp-operator/wamp-operator/internal/wampext"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// SharesCustomOptions reports whether the custom options of a request for uri may reach its callee or subscribers, and logs a
// refusal. In a role with an authorizer they may be credentials, so the request needs wampext.ShareCustomOption.
func (s *Session) SharesCustomOptions(uri string, options wamp.Dict) bool {
	if !s.Role().DeclaresAuthorizer() {
		return true
	}
	shared, _ := options.Bool(wampext.ShareCustomOption)
	if !shared {
		s.cfg.Authorizers.LogWithheldOptions(func() []any {
			return []any{"realm", s.Realm, "uri", strings.Clone(TruncateName(uri)), "authrole", s.Identity.Role.Name, "session", uint64(s.ID)}
		})
	}
	return shared
}
