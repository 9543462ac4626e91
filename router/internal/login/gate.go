// Package login admits clients and HTTP requests to a realm. Package auth checks their credentials.
//
// The handshake of a session calls [Gate.Join], which finds the realm. auth.Realm.Admit chooses a method and checks the
// credentials; it sends CHALLENGE through a function that attempt.go sets. A principal is a user that the WampRealm lists.
// Other authids go to the authenticator, a procedure of the application, and may have to queue for it (authenticator.go).
// Repeated failures are answered after a delay. After a success, package realms creates the session's handler and adds the
// session to the cluster's session list, and the session writes WELCOME.
//
// An HTTP request enters through [Gate.AdmitRequest] instead.
package login

import (
	"cmp"
	"context"
	"errors"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/loglimit"
	"github.com/wamp-operator/wamp-operator/router/auth"
	"github.com/wamp-operator/wamp-operator/router/internal/access/opencalls"
	"github.com/wamp-operator/wamp-operator/router/internal/httpapi"
	"github.com/wamp-operator/wamp-operator/router/internal/meta"
	"github.com/wamp-operator/wamp-operator/router/internal/realms"
	"github.com/wamp-operator/wamp-operator/router/internal/session"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// Config configures the authentication of clients. AuthenticatorWait is how long a client waits for an authenticator that is
// not registered. PromptRefusals turns off the delay after repeated failed log-ins.
type Config struct {
	Realms  *realms.Set
	Log     *session.ClientLog
	Origins []string // the origins of the web pages that may connect
	// AwaitJoined blocks until the router has joined the cluster, or has given up waiting for that.
	AwaitJoined func(context.Context)
	// Routers returns the number of routers in the cluster, which share the authenticators.
	Routers func() int

	AuthenticatorWait time.Duration
	PromptRefusals    bool
}

// Gate authenticates the clients of one router, and admits them to realms.
type Gate struct {
	Config
	ctx          context.Context
	logins       loginCounters
	failedLogins *failedLogins
	// authenticators bounds the open calls to dynamic authenticators.
	authenticators opencalls.Limits
	// uncheckedLogLimit rate-limits the log lines about credentials that the router could not check.
	uncheckedLogLimit loglimit.Limit
	// invalidInstanceLogLimit rate-limits the log lines about invalid instance names.
	invalidInstanceLogLimit loglimit.Limit
	// ignoredCookies remembers the ignored cookies that were already logged.
	ignoredCookies loglimit.Once
}

// New returns a Gate. Delays of failed authentications end with ctx.
func New(ctx context.Context, cfg Config) *Gate {
	return &Gate{Config: cfg, ctx: ctx, failedLogins: newFailedLogins(), authenticators: opencalls.Limits{Routers: cfg.Routers}}
}

// Join implements session.Router.
func (g *Gate) Join(s *session.Session, hello session.Hello) (session.Handler, *session.Refusal) {
	if g.Realms.RefusesNewSessions.Load() {
		return nil, session.Stopping()
	}
	ctx := s.JoinContext()
	g.AwaitJoined(ctx)
	found := g.Realms.Get(hello.Realm) // before the log-in, during which the name may pass to another namespace
	rules := g.Realms.Access(hello.Realm)
	if rules == nil {
		refusal := realms.NoSuchRealm(hello.Realm)
		if err := s.CheckURI(hello.Realm, wamp.Exact); err != nil {
			refusal = &session.Refusal{URI: wamp.ErrInvalidURI, Message: "HELLO: " + err.Error()}
		}
		if hello.Realm == "" {
			refusal.Message += "; " + realmAdvice
		}
		g.recordLogin(s, &hello, false, "", 0, refusal)
		refusal.Logged = true
		return nil, refusal
	}
	attempt, err := g.newAttempt(s, &hello)
	if err != nil {
		return nil, &session.Refusal{URI: wamp.ErrAuthenticationFailed, Message: err.Error()}
	}
	if refusal := s.HoldForLogin(decodedSize(attempt.Extra)); refusal != nil {
		return nil, refusal
	}
	identity, err := g.authenticate(ctx, s, &hello, attempt, func() (auth.Identity, error) { return rules.Admit(s.JoinContext(), &attempt.Attempt) })
	if err != nil {
		if g.Realms.RefusesNewSessions.Load() {
			return nil, session.Stopping()
		}
		if hello.Realm == "" {
			err = adviseRealm(err)
		}
		if rules.Crossbar() {
			err = asCrossbar(err, &hello)
		}
		return nil, g.refuse(hello.Realm, err)
	}
	if rules.Echoes(identity) && len(hello.AuthExtra.Raw) <= meta.MaxAuthExtra {
		identity.Extra = attempt.Extra
	}
	identity.Instance = cmp.Or(identity.Instance, g.claimedInstance(hello.Realm, &attempt.Attempt))
	name := cmp.Or(identity.Realm, hello.Realm)
	if name != hello.Realm {
		found = g.Realms.Get(name)
	}
	if found == nil {
		return nil, realms.NoSuchRealm(name)
	}
	handler, refusal := g.Realms.Join(s, found, identity, wamp.ID(attempt.Session), &hello)
	if refusal == nil && attempt.killCheckpoint != nil {
		g.Realms.AddCookieSession(s, attempt.killCheckpoint)
	}
	return handler, refusal
}

// AdmitRequest authenticates an HTTP request. Its session s is not added to the realm's session list.
func (g *Gate) AdmitRequest(ctx context.Context, s *session.Session, in *httpapi.Realm, c *httpapi.Credentials) *session.Refusal {
	g.AwaitJoined(ctx)
	rules := in.Access.Load()
	if rules == nil {
		return realms.NoSuchRealm(in.Name)
	}
	hello := &session.Hello{Realm: in.Name, AuthID: c.AuthID, AuthMethods: []string{c.Method}}
	attempt, err := g.newAttempt(s, hello)
	if err != nil {
		return g.refuse(in.Name, err)
	}
	identity, err := g.authenticate(ctx, s, hello, attempt, func() (auth.Identity, error) { return c.Check(ctx, rules, &attempt.Attempt) })
	if err == nil && identity.Realm != "" && identity.Realm != in.Name {
		err = &auth.Refusal{URI: wamp.ErrNotAuthorized, Message: "the authenticator selected the realm " + identity.Realm + ": send the request there"}
	}
	if err != nil {
		return g.refuse(in.Name, err)
	}
	s.Admitted(in.Name, identity, in.Access)
	if attempt.killCheckpoint != nil {
		applyLaterKills(ctx, s, in, attempt.killCheckpoint)
	}
	return nil
}

// authenticate calls admit, records the result, and returns the client's identity or the reason for refusing it. After
// repeated failures from the same source, it delays the refusal.
func (g *Gate) authenticate(ctx context.Context, s *session.Session, hello *session.Hello, a *attempt, admit func() (auth.Identity, error)) (auth.Identity, error) {
	who, counts := g.failedLogins.source(s.Info().Peer, hello.Realm, hello.AuthID)
	counts = counts && !g.PromptRefusals
	if counts {
		if g.failedLogins.pause(ctx, who); errors.Is(ctx.Err(), context.Canceled) {
			return auth.Identity{}, interruptedRefusal()
		}
	}
	identity, err := g.admitAgainAfterKill(a, hello.Realm, admit)
	if err == nil {
		err = cmp.Or(identity.Role.CheckDots(&identity), identity.LimitToCertificate(s.Info()))
	}
	ctx = cmp.Or(s.JoinContext(), ctx) // the log-in's deadline may have been extended while it queued for the authenticator
	var delay time.Duration
	var refused *auth.Refusal
	if counts && errors.As(err, &refused) && refused.Denied && triedMethod(s, hello) != auth.Anonymous {
		delay = g.failedLogins.add(ctx, who, time.Now())
	}
	g.recordLogin(s, hello, hello.Realm != "", identity.Method, delay, err)
	// Only failed log-ins are delayed, so a client that guesses passwords could disconnect early and try again. Wait on the
	// router's context instead of the client's, so that the failure and the connection count against their limits for the
	// whole delay.
	g.failedLogins.delay(g.ctx, who, delay)
	return identity, err
}

// refuse returns the refusal for an authentication error, and logs errors that an administrator can
// fix.
func (g *Gate) refuse(realm string, err error) *session.Refusal {
	if ended, ok := errors.AsType[*session.Refusal](err); ok {
		logged := *ended
		logged.Logged = true
		return &logged
	}
	var refused *auth.Refusal
	if !errors.As(err, &refused) {
		refused = &auth.Refusal{URI: wamp.ErrAuthenticationFailed, Message: "the router cannot check the credentials at the moment", Cause: err}
	}
	if refused.Cause != nil {
		g.uncheckedLogLimit.Warn(g.Log.Logger, "cannot decide on an authentication", "realm", realm, "error", refused.Cause)
	}
	return &session.Refusal{URI: refused.URI, Message: refused.Message, Args: refused.Args, Kwargs: refused.Kwargs, Temporary: refused.Temporary, Logged: true}
}
