package login

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/wamp-operator/wamp-operator/router/auth"
	"github.com/wamp-operator/wamp-operator/router/internal/base/opencalls"
	"github.com/wamp-operator/wamp-operator/router/session"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// maxSilence is how long a client waits for its turn at an authenticator that answers no call. It equals the timeout
// of a call.
const maxSilence = 5 * time.Second

// turns returns auth.Attempt.AwaitTurn for a client. The realms that share an authenticator take turns. The handshake
// of a session does not time out during the wait. An HTTP request keeps its deadline. ticket points to the client's answer
// to a challenge, which is empty until there is one.
func (g *Gate) turns(s *session.Session, hello *session.Hello, ticket *string) func(context.Context, string, string) (context.Context, func(bool), error) {
	return func(ctx context.Context, realm, procedure string) (context.Context, func(bool), error) {
		call := opencalls.Call{
			Realm: realm, Procedure: procedure, Patience: max(maxSilence, g.AuthenticatorWait),
			Group: hello.Realm, Subject: hello.Realm + " " + hello.AuthID, Proof: *ticket,
		}
		waiting := ctx
		var resume func() context.Context
		if s.JoinContext() != nil {
			waiting = s.Context()
			call.BeforeWait = func() { resume = s.SuspendHandshake() }
			call.Unwanted = func() bool { return g.Realms.Refusing.Load() || s.PeerClosed() }
		}
		end, err := g.authenticators.Begin(waiting, call)
		if resume != nil {
			ctx = resume()
		}
		switch {
		case errors.Is(err, opencalls.ErrUnwanted):
			return nil, nil, interrupted()
		case err != nil:
			return nil, nil, fmt.Errorf("%w: %w", auth.ErrUnreachable, err)
		}
		return ctx, end, nil
	}
}

// AuthenticatorAnswers returns whether an authenticator has answered the recent log-ins at this router.
func (g *Gate) AuthenticatorAnswers(realm, procedure string) opencalls.Answers {
	return g.authenticators.Answers(realm, procedure)
}

// interrupted returns the refusal for a client that has gone, or whose router stops.
func interrupted() *auth.Refusal {
	return &auth.Refusal{URI: wamp.ErrAuthenticationFailed, Message: "the log-in was interrupted", Temporary: true}
}
