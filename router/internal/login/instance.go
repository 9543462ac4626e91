package login

import (
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/wamp-operator/wamp-operator/router/auth"
	"github.com/wamp-operator/wamp-operator/router/transport"
)

const (
	// maxInstanceNameLength is the longest instance name in bytes. It equals the limit for a pod's name.
	maxInstanceNameLength = 253
	instanceNameRule      = "must be printable text of at most 253 bytes without @"
)

func validInstance(name string) bool {
	return len(name) <= maxInstanceNameLength && utf8.ValidString(name) && !strings.ContainsFunc(name, func(r rune) bool { return r == '@' || !unicode.IsPrint(r) })
}

// claimedInstance returns the instance name that a client sends in authextra or in its URL, or "". An invalid name is logged
// and ignored, not refused, since an authenticator or a proxy may have its own use for the parameter.
func (g *Gate) claimedInstance(realm string, a *auth.Attempt) string {
	claims := []any{a.Extra["instance"]}
	if a.Connection != nil {
		claims = append(claims, a.Connection.Request.Get(transport.InstanceHeader))
	}
	for _, claim := range claims {
		if claim == nil || claim == "" {
			continue
		}
		if name, ok := claim.(string); ok && validInstance(name) {
			return strings.Clone(name)
		}
		g.invalidInstanceLogLimit.Warn(g.Log.Logger, "instance is ignored: it "+instanceNameRule, "realm", realm, "session", a.Session)
	}
	return ""
}
