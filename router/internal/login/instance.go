package login

import (
	"cmp"
	"fmt"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"

	"github.com/wamp-operator/wamp-operator/router/auth"
	"github.com/wamp-operator/wamp-operator/router/session"
	"github.com/wamp-operator/wamp-operator/router/transport"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

const (
	// maxInstance is the length of the longest instance, which is that of a pod's name.
	maxInstance  = 253
	instanceRule = "must be printable text of at most 253 bytes without @"
)

func validInstance(name string) bool {
	return len(name) <= maxInstance && utf8.ValidString(name) && !strings.ContainsFunc(name, func(r rune) bool { return r == '@' || !unicode.IsPrint(r) })
}

// claimedInstance returns the instance that a client names in authextra or in its URL. An invalid
// authextra.instance is only logged, since an authenticator may have its own use for it.
func (g *Gate) claimedInstance(realm string, a *auth.Attempt) (string, *session.Refusal) {
	inURL := ""
	if a.Connection != nil {
		inURL = a.Connection.Request.Get(transport.InstanceHeader)
	}
	if !validInstance(inURL) {
		return "", &session.Refusal{URI: wamp.ErrInvalidArgument, Message: fmt.Sprintf("instance %.60q in the URL %s", inURL, instanceRule)}
	}
	name, isText := a.Extra["instance"].(string)
	if a.Extra["instance"] != nil && (!isText || !validInstance(name)) {
		name = ""
		if ok, leftOut := g.unnamed.Take(time.Now()); ok {
			g.Log.Warn("authextra.instance is ignored: it "+instanceRule, "realm", realm, "session", a.Session, "leftOut", leftOut)
		}
	}
	return strings.Clone(cmp.Or(name, inURL)), nil
}
