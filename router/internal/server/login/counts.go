package login

import (
	"context"
	"errors"
	"log/slog"
	"maps"
	"sync"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/view"
	"github.com/wamp-operator/wamp-operator/router/auth"
	"github.com/wamp-operator/wamp-operator/router/internal/base/loglimit"
	"github.com/wamp-operator/wamp-operator/router/internal/base/opencalls"
	"github.com/wamp-operator/wamp-operator/router/internal/shared/calllog"
	"github.com/wamp-operator/wamp-operator/router/internal/shared/clientlog"
	"github.com/wamp-operator/wamp-operator/router/session"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// otherLogin replaces unknown names in metrics, so that clients cannot create new time series.
const otherLogin = "other"

// Results of an authentication.
const (
	loginOK     = "ok"
	loginDenied = "denied" // the credentials, the method or the realm were not accepted
	loginFailed = "failed" // the router could not decide, or the client disconnected or timed out
)

// logins counts authentications by their result.
type logins struct {
	mu      sync.Mutex
	counts  map[login]uint64
	measure loglimit.Limit
}

type login struct{ realm, method, result string }

// knownMethods are the methods that have their own label value.
var knownMethods = map[string]bool{
	auth.Anonymous: true, auth.Ticket: true, auth.WampCRA: true, auth.SCRAM: true, auth.Cryptosign: true, auth.Certificate: true,
}

// loggedIn counts the result of an authentication, and logs failures. Served is set when the realm
// exists, and delay is the delay of the answer. Credentials are never logged.
func (g *Gate) loggedIn(s *session.Session, hello *session.Hello, served bool, method string, delay time.Duration, err error) {
	if method == "" {
		method = triedMethod(s, hello)
	}
	key := login{realm: hello.Realm, method: method, result: loginResult(err)}
	if !served {
		key.realm = otherLogin
	}
	if !knownMethods[method] {
		key.method = otherLogin
	}
	var refused *auth.Refusal
	switch {
	case key.result == loginDenied:
		g.Realms.Calls.LoginFailed(hello.Realm, key.method, hello.AuthID, loginReason(err), "")
	case errors.As(err, &refused) && errors.Is(refused.Cause, auth.ErrUnreachable):
		g.Realms.Calls.LoginFailed(hello.Realm, key.method, hello.AuthID, refused.URI, describeUnreachable(refused.Cause))
	}
	g.logins.count(key)
	if key.result == loginOK {
		return
	}
	g.Log.Event(&g.logins.measure, "authentication failed", func() []any {
		attributes := []any{
			"realm", clientlog.Truncate(hello.Realm), "authmethod", clientlog.Truncate(method), "authid", clientlog.Truncate(hello.AuthID),
			"peer", s.Transport()["peer"], "result", key.result, "reason", loginReason(err),
		}
		if errors.As(err, &refused) && refused.Logged {
			attributes = append(attributes, "error", clientlog.Truncate(refused.Message))
		}
		if delay > 0 {
			attributes = append(attributes, slog.Duration("delayed", delay))
		}
		return attributes
	})
}

// describeUnreachable returns the detail of a log-in that got no answer from its authenticator.
func describeUnreachable(cause error) string {
	text := cause.Error()
	if errors.Is(cause, context.DeadlineExceeded) || errors.Is(cause, opencalls.ErrSilent) {
		return text[:min(len(text), calllog.MaxText-len(view.AuthenticatorTimeout))] + view.AuthenticatorTimeout
	}
	return text
}

// triedMethod returns the method of the CHALLENGE, or else the client's preferred one.
func triedMethod(s *session.Session, hello *session.Hello) string {
	switch {
	case s.ChallengeMethod() != "":
		return s.ChallengeMethod()
	case len(hello.AuthMethods) > 0:
		return hello.AuthMethods[0]
	}
	return auth.Anonymous
}

func loginResult(err error) string {
	var refused *auth.Refusal
	var ended *session.Refusal
	switch {
	case err == nil:
		return loginOK
	case errors.As(err, &refused) && (refused.Denied || refused.URI != wamp.ErrAuthenticationFailed):
		return loginDenied
	case errors.As(err, &ended) && (ended.URI == wamp.ErrNoSuchRealm || ended.URI == wamp.ErrInvalidURI):
		return loginDenied
	}
	return loginFailed
}

// loginReason returns the URI of the ABORT.
func loginReason(err error) string {
	var refused *auth.Refusal
	var ended *session.Refusal
	switch {
	case errors.As(err, &refused):
		return refused.URI
	case errors.As(err, &ended):
		return ended.URI
	}
	return wamp.ErrAuthenticationFailed
}

// count counts a result.
func (l *logins) count(key login) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.counts == nil {
		l.counts = map[login]uint64{}
	}
	l.counts[key]++
}

// each calls f for each count.
func (l *logins) each(f func(key login, n uint64)) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for key, n := range l.counts {
		f(key, n)
	}
}

// Counts calls f with the number of authentications for each realm, method and result.
func (g *Gate) Counts(f func(realm, method, result string, n uint64)) {
	g.logins.each(func(l login, n uint64) { f(l.realm, l.method, l.result, n) })
}

// Forget drops the counts of realms that are no longer served.
func (g *Gate) Forget(realms []string) {
	g.logins.mu.Lock()
	defer g.logins.mu.Unlock()
	for _, realm := range realms {
		maps.DeleteFunc(g.logins.counts, func(key login, _ uint64) bool { return key.realm == realm })
	}
}
