package login

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/wamp-operator/wamp-operator/router/auth"
	"github.com/wamp-operator/wamp-operator/router/internal/access/opencalls"
	"github.com/wamp-operator/wamp-operator/router/internal/session"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// maxSilence is how long a log-in stays queued for an authenticator that answers no call at all. It equals the timeout of a
// call to the authenticator.
const maxSilence = 5 * time.Second

// permitWaiter returns a function that blocks until a client's log-in may call the authenticator, whose concurrent calls are
// limited (auth.Attempt.AwaitTurn). Realms that share an authenticator are served round-robin. A session's handshake timeout
// is suspended during the wait, but an HTTP request keeps its deadline. ticket points to the client's answer to a challenge,
// and is empty until the client has answered.
func (g *Gate) permitWaiter(s *session.Session, hello *session.Hello, ticket *string) func(context.Context, string, string) (context.Context, func(bool), error) {
	return func(ctx context.Context, realm, procedure string) (context.Context, func(bool), error) {
		call := opencalls.Call{
			Realm: realm, Procedure: procedure, SilenceTimeout: max(maxSilence, g.AuthenticatorWait),
			Group: hello.Realm, Subject: hello.Realm + " " + hello.AuthID, Proof: *ticket,
		}
		waiting := ctx
		var resume func() context.Context
		if s.JoinContext() != nil {
			waiting = s.Context()
			call.BeforeWait = func() { resume = s.SuspendHandshake() }
			call.IsAbandoned = func() bool { return g.Realms.RefusesNewSessions.Load() || s.PeerClosed() }
		}
		end, err := g.authenticators.Begin(waiting, call)
		if resume != nil {
			ctx = resume()
		}
		switch {
		case errors.Is(err, opencalls.ErrAbandoned):
			return nil, nil, interruptedRefusal()
		case err != nil:
			return nil, nil, fmt.Errorf("%w: %w", auth.ErrUnreachable, err)
		}
		return ctx, end, nil
	}
}

// AuthenticatorAnswers returns when an authenticator last answered a log-in at this router, and how many log-ins it has left
// unanswered.
func (g *Gate) AuthenticatorAnswers(realm, procedure string) opencalls.AnswerStats {
	return g.authenticators.Answers(realm, procedure)
}

// interruptedRefusal returns the refusal for a log-in that ends because the client has disconnected or the router stops.
func interruptedRefusal() *auth.Refusal {
	return &auth.Refusal{URI: wamp.ErrAuthenticationFailed, Message: "the log-in was interrupted", Temporary: true}
}
