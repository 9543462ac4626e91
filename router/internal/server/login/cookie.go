package login

import (
	"cmp"
	"context"

	"github.com/wamp-operator/wamp-operator/router/auth"
	"github.com/wamp-operator/wamp-operator/router/broker"
	"github.com/wamp-operator/wamp-operator/router/httpapi"
	"github.com/wamp-operator/wamp-operator/router/internal/server/realms"
	"github.com/wamp-operator/wamp-operator/router/session"
)

// admitAgainAfterKill calls admit. It does so once more if a cookie has admitted a client whose sessions were killed
// meanwhile; realms/logouts.go has the reasons.
func (g *Gate) admitAgainAfterKill(a *attempt, realm string, admit func() (auth.Identity, error)) (auth.Identity, error) {
	identity, err := admit()
	if err != nil || a.kills == nil {
		return identity, err
	}
	if _, killed := a.kills.LaterKill(cmp.Or(identity.Realm, realm), &identity); !killed {
		return identity, nil
	}
	identity, err = admit()
	a.kills = g.Realms.MarkKills()
	return identity, err
}

// applyLaterKills applies to an HTTP request the kills that arrive before its realm has recorded it, which it has when the
// context of the admission ends.
func applyLaterKills(admission context.Context, s *session.Session, in *httpapi.Realm, since *realms.KillMark) {
	context.AfterFunc(admission, func() {
		if _, killed := since.LaterKill(in.Name, &s.Identity); killed {
			in.Evict(broker.Eviction{Session: s.ID})
		}
	})
}

// logInvalidCookie warns once for each realm and cookie. It omits the value, which is a secret.
func (g *Gate) logInvalidCookie(realm, name string) {
	const message = "ignoring a session cookie whose value has a character that RFC 6265 forbids, such as a backslash"
	if g.invalidCookies.First(message, realm+" "+name) {
		g.Log.Warn(message, "realm", realm, "cookie", name)
	}
}
