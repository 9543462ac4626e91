package session

import (
	"time"

	"github.com/wamp-operator/wamp-operator/internal/netio/backlog"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// GoClient is the agent in the HELLO of this project's Go client.
const GoClient = "wamp-operator-go"

const (
	// finishWithin is how long calls that are open at GOODBYE may still be answered by their callees.
	// It is shorter than the time after which the connection is closed.
	finishWithin          = 500 * time.Millisecond
	openCallsPollInterval = 5 * time.Millisecond
)

// Finishes reports whether the router has sent GOODBYE, and still answers each call that it has started. A second GOODBYE
// follows the last answer. This applies only to this project's Go client, which then knows that its unanswered calls never
// started, and repeats them at another router. Other libraries expect no message after GOODBYE. Finishes is false after
// Evict.
func (s *Session) Finishes() bool {
	return s.isGoClient && s.protocol.phase.Load() == leaving && !s.evicted.Load()
}

// RepeatsCalls reports whether the client is known to reconnect after GOODBYE and to repeat the calls that were not
// executed.
func (s *Session) RepeatsCalls() bool { return s.isGoClient || s.repeatsCalls }

// MarksTimeouts reports whether a timeout error for this client states, in a keyword argument, that the call reached no
// callee. Only clients that retry unexecuted calls get the argument, since others may map the error to an exception without
// keyword arguments. Realms that imitate Crossbar.io omit it, since their timeouts have another error URI.
func (s *Session) MarksTimeouts() bool { return s.RepeatsCalls() && !s.Crossbar() }

// refuseQueuedCalls answers the queued calls with an error if the client retries unexecuted calls, since GOODBYE alone would
// not say that they were not executed. The session is no longer open, so the client's retries cannot start in it.
//
// The exception is the Go client at shutdown, which waits for answers after GOODBYE. Its calls stay queued for up to
// finishWithin, and the dealer refuses the remaining calls when the session ends.
func (s *Session) refuseQueuedCalls(reason string) {
	awaitsAnswers := s.isGoClient && reason == wamp.CloseSystemShutdown
	if s.handler != nil && s.RepeatsCalls() && !awaitsAnswers && !s.evicted.Load() {
		s.handler.WithdrawCalls()
	}
}

// awaitCalls reports whether the session must stay in the dealer after GOODBYE, because its open calls may still be answered
// within finishWithin. If so, it schedules a Wake for the next check.
func (s *Session) awaitCalls() bool {
	if !s.Finishes() || s.handler == nil || s.ctx.Err() != nil || s.handler.OpenCalls() == 0 {
		return false
	}
	now := backlog.Now()
	if s.lastAnswerDeadline == 0 {
		s.lastAnswerDeadline = now + backlog.Moment(finishWithin)
	}
	if now >= s.lastAnswerDeadline {
		return false
	}
	time.AfterFunc(openCallsPollInterval, s.conn.Wake)
	return true
}
