package session

import (
	"context"
	"time"

	"github.com/wamp-operator/wamp-operator/router/internal/base/backlog"
)

// SuspendHandshake stops the clock of the handshake while the client waits for the router, which is not the client's
// fault. resume starts the clock again, and returns the new JoinContext. Only for Router.Join.
func (s *Session) SuspendHandshake() (resume func() context.Context) {
	left := time.Duration(s.deadline - backlog.Now())
	if !s.handshake.Stop() {
		return s.JoinContext // the handshake has timed out
	}
	return func() context.Context {
		s.deadline = backlog.Now() + backlog.Moment(left)
		s.handshake.Reset(left)
		s.joining.cancel()
		s.joining.ctx, s.joining.cancel = context.WithTimeout(s.ctx, left)
		return s.joining.ctx
	}
}
