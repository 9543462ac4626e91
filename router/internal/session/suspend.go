package session

import (
	"context"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/netio/backlog"
)

// SuspendHandshake pauses the handshake timeout, so that time spent waiting for the router does not count against the
// client. resume continues the timeout, and returns the new JoinContext. Only Router.Join may call it.
func (s *Session) SuspendHandshake() (resume func() context.Context) {
	left := time.Duration(s.deadline - backlog.Now())
	if !s.handshake.Stop() {
		return s.JoinContext // the handshake has timed out
	}
	return func() context.Context {
		s.deadline = backlog.Now() + backlog.Moment(left)
		s.handshake.Reset(left)
		s.joinState.cancel()
		s.joinState.ctx, s.joinState.cancel = context.WithTimeout(s.ctx, left)
		return s.joinState.ctx
	}
}
