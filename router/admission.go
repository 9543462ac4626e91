package router

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/wamp-operator/wamp-operator/router/auth"
	"github.com/wamp-operator/wamp-operator/router/dealer"
	"github.com/wamp-operator/wamp-operator/router/meta"
	"github.com/wamp-operator/wamp-operator/router/session"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// Join implements session.Router.
func (r *Router) Join(s *session.Session, hello session.Hello) (session.Handler, *session.Refusal) {
	if r.refusing.Load() {
		return nil, session.Stopping()
	}
	access := r.realms.access(hello.Realm)
	if access == nil {
		refusal := noSuchRealm(hello.Realm)
		if err := s.CheckURI(hello.Realm, wamp.Exact); err != nil {
			refusal = &session.Refusal{URI: wamp.ErrInvalidURI, Message: "HELLO: " + err.Error()}
		}
		r.loggedIn(s, &hello, false, "", 0, refusal)
		refusal.Logged = true
		return nil, refusal
	}
	attempt, err := r.newAttempt(s, &hello)
	if err != nil {
		return nil, &session.Refusal{URI: wamp.ErrAuthenticationFailed, Message: err.Error()}
	}
	ctx := s.JoinContext()
	identity, err := r.authenticate(ctx, s, &hello, func() (auth.Identity, error) { return access.Admit(ctx, attempt) })
	if err != nil {
		return nil, r.refuse(hello.Realm, err)
	}
	if access.Echoes(identity) && len(hello.AuthExtra.Raw) <= meta.MaxAuthExtra {
		identity.Extra = attempt.Extra
	}
	identity.Instance = cmp.Or(identity.Instance, claimedInstance(attempt))
	name := cmp.Or(identity.Realm, hello.Realm)
	found := r.realms.get(name)
	if found == nil {
		return nil, noSuchRealm(name)
	}
	return r.realms.join(r, s, found, identity, wamp.ID(attempt.Session))
}

// authenticatorWait is how long a client waits for an authenticator that is not registered.
const authenticatorWait = 5 * time.Second

// newAttempt returns the input of authentication for a client.
func (r *Router) newAttempt(s *session.Session, hello *session.Hello) (*auth.Attempt, error) {
	a := &auth.Attempt{
		Methods: hello.AuthMethods, AuthID: hello.AuthID, AuthRole: hello.AuthRole,
		Guest:      "anonymous-" + strconv.FormatUint(uint64(wamp.RandomID()), 36),
		Session:    uint64(wamp.RandomID()),
		Connection: s.Info(), Transport: func() map[string]any { return connectionDetails(s, r.realms.access(hello.Realm).Crossbar()) },
		Caller: (*authenticators)(r), AuthenticatorWait: r.cfg.AuthenticatorWait, OtherRealm: r.realms.access,
		AnyOrigin: slices.Contains(r.cfg.Configuration.WebSocket.AllowedOrigins, "*"),
	}
	var err error
	if a.Extra, err = hello.AuthExtra.Decode(); err != nil {
		return nil, fmt.Errorf("HELLO.Details.authextra cannot be read: %w", err)
	}
	a.Challenge = func(method string, extra map[string]any) (string, map[string]any, error) {
		signature, answer, refusal := s.Challenge(method, extra)
		if refusal != nil {
			return "", nil, refusal
		}
		decoded, err := answer.Decode()
		if err != nil {
			return "", nil, &session.Refusal{URI: wamp.ErrAuthenticationFailed, Message: "AUTHENTICATE.Extra cannot be read: " + err.Error()}
		}
		return signature, decoded, nil
	}
	return a, nil
}

// connectionDetails returns what authenticators get about a connection: the same as the session
// meta API, and the headers and cookies of the HTTP request with which it began. Header names are
// in lower case, as from Crossbar.io.
func connectionDetails(s *session.Session, crossbar bool) map[string]any {
	about := s.Transport()
	if crossbar {
		about = s.CrossbarTransport(nil)
	}
	info := s.Info()
	request := info.Request
	if request == nil { // a later session of the connection has only some of the headers
		request = info.Header
	}
	if request == nil {
		return about
	}
	cookies := map[string]any{}
	for _, cookie := range (&http.Request{Header: request}).Cookies() {
		cookies[cookie.Name] = strings.ToValidUTF8(cookie.Value, "?")
	}
	about["http_headers_received"], about["http_cookies"] = session.HeaderDetails(request), cookies
	return about
}

// authenticators calls the authenticators of a realm, on any replica.
type authenticators Router

// unreachable are the errors of a router when a procedure could not be called.
var unreachable = map[string]bool{
	wamp.ErrNoSuchProcedure: true, wamp.ErrNoAvailableCallee: true, wamp.ErrCanceled: true,
	wamp.ErrNetworkFailure: true, wamp.ErrTimeout: true, wamp.ErrUnavailable: true,
}

// CallInternal implements auth.Caller.
func (r *authenticators) CallInternal(ctx context.Context, realm, procedure string, args []any, kwargs map[string]any) ([]any, map[string]any, error) {
	found := r.realms.get(realm)
	if found == nil {
		return nil, nil, fmt.Errorf("%w: the realm is not served", auth.ErrUnreachable)
	}
	answer, more, err := found.dealer.CallInternal(ctx, procedure, args, kwargs)
	var failed *dealer.CallError
	switch {
	case errors.As(err, &failed) && unreachable[failed.Err.URI]:
		err = fmt.Errorf("%w: %w", auth.ErrUnreachable, err)
	case failed != nil:
		err = &auth.ProcedureError{URI: failed.Err.URI, Args: failed.Args, Kwargs: failed.Kwargs}
	}
	return answer, more, err
}

// refuse returns the refusal for an authentication error, and logs errors that an administrator can
// fix.
func (r *Router) refuse(realm string, err error) *session.Refusal {
	var ended *session.Refusal
	if errors.As(err, &ended) {
		told := *ended
		told.Logged = true
		return &told
	}
	var refused *auth.Refusal
	if !errors.As(err, &refused) {
		refused = &auth.Refusal{URI: wamp.ErrAuthenticationFailed, Message: "the router cannot check the credentials at the moment", Cause: err}
	}
	if refused.Cause != nil {
		if ok, leftOut := r.undecided.Take(time.Now()); ok {
			r.log.Warn("cannot decide on an authentication", "realm", realm, "error", refused.Cause, "leftOut", leftOut)
		}
	}
	return &session.Refusal{URI: refused.URI, Message: refused.Message, Args: refused.Args, Kwargs: refused.Kwargs, Temporary: refused.Temporary, Logged: true}
}
