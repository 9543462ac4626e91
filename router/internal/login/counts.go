package login

import (
	"context"
	"errors"
	"log/slog"
	"maps"
	"sync"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/loglimit"
	"github.com/wamp-operator/wamp-operator/router/auth"
	"github.com/wamp-operator/wamp-operator/router/internal/access/opencalls"
	"github.com/wamp-operator/wamp-operator/router/internal/calllog"
	"github.com/wamp-operator/wamp-operator/router/internal/session"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// otherLabel is the metric label value for unknown realms and methods, so that clients cannot create new time series.
const otherLabel = "other"

// Results of an authentication.
const (
	loginOK     = "ok"
	loginDenied = "denied" // the credentials, the method or the realm were not accepted
	loginFailed = "failed" // the router could not check the credentials, or the client disconnected or timed out
)

// loginCounters counts authentications by their result.
type loginCounters struct {
	mu       sync.Mutex
	counts   map[loginLabels]uint64
	logLimit loglimit.Limit
}

type loginLabels struct{ realm, method, result string }

// knownMethods is the set of authentication methods that appear by name in metric labels.
var knownMethods = map[string]bool{
	auth.Anonymous: true, auth.Ticket: true, auth.WampCRA: true, auth.SCRAM: true, auth.Cryptosign: true, auth.Certificate: true,
}

// recordLogin counts the result of an authentication, and logs failures. served is true if the realm exists, and delay is
// how long the refusal is delayed. Credentials are never logged.
func (g *Gate) recordLogin(s *session.Session, hello *session.Hello, served bool, method string, delay time.Duration, err error) {
	if method == "" {
		method = triedMethod(s, hello)
	}
	key := loginLabels{realm: hello.Realm, method: method, result: loginResult(err)}
	if !served {
		key.realm = otherLabel
	}
	if !knownMethods[method] {
		key.method = otherLabel
	}
	var refused *auth.Refusal
	switch {
	case key.result == loginDenied:
		g.Realms.Calls.LoginFailed(hello.Realm, key.method, hello.AuthID, loginReason(err), "", false)
	case errors.As(err, &refused) && errors.Is(refused.Cause, auth.ErrUnreachable):
		detail, timedOut := describeUnreachable(refused.Cause)
		g.Realms.Calls.LoginFailed(hello.Realm, key.method, hello.AuthID, refused.URI, detail, timedOut)
	}
	g.logins.count(key)
	if key.result == loginOK {
		return
	}
	g.Log.Event(&g.logins.logLimit, "authentication failed", func() []any {
		attributes := []any{
			"realm", session.TruncateName(hello.Realm), "authmethod", session.TruncateName(method), "authid", session.TruncateName(hello.AuthID),
			"peer", s.Transport()["peer"], "result", key.result, "reason", loginReason(err),
		}
		if errors.As(err, &refused) && refused.Logged {
			attributes = append(attributes, "error", session.TruncateName(refused.Message))
		}
		if delay > 0 {
			attributes = append(attributes, slog.Duration("delayed", delay))
		}
		return attributes
	})
}

// describeUnreachable returns the text that the call log shows for a log-in whose authenticator did not answer.
func describeUnreachable(cause error) (text string, timedOut bool) {
	const suffix = " (timed out)"
	text = cause.Error()
	if errors.Is(cause, context.DeadlineExceeded) || errors.Is(cause, opencalls.ErrNotAnswering) {
		return text[:min(len(text), calllog.MaxText-len(suffix))] + suffix, true
	}
	return text, false
}

// triedMethod returns the authentication method of the CHALLENGE that was sent or, if none was, the first method in HELLO.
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

// loginReason returns the reason URI of the ABORT for a log-in that failed with err.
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

func (l *loginCounters) count(key loginLabels) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.counts == nil {
		l.counts = map[loginLabels]uint64{}
	}
	l.counts[key]++
}

// each calls f with the number of authentications for each realm, method and result. It holds mu meanwhile.
func (l *loginCounters) each(f func(key loginLabels, n uint64)) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for key, n := range l.counts {
		f(key, n)
	}
}

// Counts calls f with the number of authentications for each realm, method and result.
func (g *Gate) Counts(f func(realm, method, result string, n uint64)) {
	g.logins.each(func(l loginLabels, n uint64) { f(l.realm, l.method, l.result, n) })
}

// Forget drops the authentication counters of the given realms, which are no longer served.
func (g *Gate) Forget(realms []string) {
	g.logins.mu.Lock()
	defer g.logins.mu.Unlock()
	for _, realm := range realms {
		maps.DeleteFunc(g.logins.counts, func(key loginLabels, _ uint64) bool { return key.realm == realm })
	}
}
