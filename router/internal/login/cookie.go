package login

import (
	"cmp"
	"context"

	"github.com/wamp-operator/wamp-operator/router/auth"
	"github.com/wamp-operator/wamp-operator/router/internal/broker"
	"github.com/wamp-operator/wamp-operator/router/internal/httpapi"
	"github.com/wamp-operator/wamp-operator/router/internal/realms"
	"github.com/wamp-operator/wamp-operator/router/internal/session"
)

// admitAgainAfterKill calls admit. It calls admit a second time if the client logged in with a cookie and its sessions were
// killed during the first call, because the user may just have logged out. See realms/logouts.go.
func (g *Gate) admitAgainAfterKill(a *attempt, realm string, admit func() (auth.Identity, error)) (auth.Identity, error) {
	identity, err := admit()
	if err != nil || a.killCheckpoint == nil {
		return identity, err
	}
	if _, killed := a.killCheckpoint.LaterKill(cmp.Or(identity.Realm, realm), &identity); !killed {
		return identity, nil
	}
	identity, err = admit()
	a.killCheckpoint = g.Realms.CurrentKillCheckpoint()
	return identity, err
}

// applyLaterKills ends the HTTP request of s if a call such as wamp.session.kill_by_authid has targeted its client during
// the log-in, after the checkpoint since. It checks when the context admission ends. By then the request is in the realm's
// list of open requests, where later kill calls find it.
func applyLaterKills(admission context.Context, s *session.Session, in *httpapi.Realm, since *realms.KillCheckpoint) {
	context.AfterFunc(admission, func() {
		if _, killed := since.LaterKill(in.Name, &s.Identity); killed {
			in.Evict(broker.Eviction{Session: s.ID})
		}
	})
}

// logInvalidCookie warns of a session cookie with a forbidden character, once for each realm and cookie name. It omits the
// value, which is a secret.
func (g *Gate) logInvalidCookie(realm, name string) {
	const message = "ignoring a session cookie whose value has a character that RFC 6265 forbids, such as a backslash"
	if g.ignoredCookies.First(message, realm+" "+name) {
		g.Log.Warn(message, "realm", realm, "cookie", name)
	}
}

// logUntrustedPage warns of a page whose cookies do not count, once for each realm and origin.
func (g *Gate) logUntrustedPage(realm, origin string) {
	const message = "ignoring the cookies of a page of another origin: if the page is yours, add its origin to allowedOrigins"
	origin = session.TruncateName(origin)
	if g.ignoredCookies.First(message, realm+" "+origin) {
		g.Log.Warn(message, "realm", realm, "origin", origin)
	}
}
