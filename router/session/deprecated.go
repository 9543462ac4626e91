package session

import (
	"context"
	"time"

	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// Peer is the former name of Handler.
//
// Deprecated: Use Handler.
type Peer = Handler

// Dismissed is the former name of GoodbyeObserver.
//
// Deprecated: Use GoodbyeObserver.
type Dismissed = GoodbyeObserver

// Asked is the former name of ChallengeMethod.
//
// Deprecated: Use ChallengeMethod.
func (s *Session) Asked() string { return s.ChallengeMethod() }

// Joining is the former name of JoinContext.
//
// Deprecated: Use JoinContext.
func (s *Session) Joining() context.Context { return s.JoinContext() }

// InvocationID returns request.
//
// Deprecated: The client and the dealer use the same id for an invocation.
func (s *Session) InvocationID(request wamp.ID) wamp.ID { return request }

// Patience slows a sender down to the pace of a receiver.
//
// Deprecated: Use Throttle.
type Patience struct{ throttle Throttle }

// Renew calls [Throttle.Reset].
func (p *Patience) Renew() { p.throttle.Reset() }

// Spent calls [Throttle.Exhausted].
func (p *Patience) Spent() bool { return p.throttle.Exhausted() }

// Wait calls [Throttle.Wait].
func (p *Patience) Wait(ctx context.Context, receiver *Session, limit time.Duration) {
	p.throttle.Wait(ctx, nil, receiver, limit)
}
