package session

import (
	"sync/atomic"
	"time"

	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// A CALL or PUBLISH can be in transit while the router sends GOODBYE. The router does not execute such a request, but cannot
// refuse it either: client libraries treat any message after GOODBYE as a protocol violation. So the GOODBYE itself says
// which of the client's unanswered requests were not executed.
//
// If none of the client's unanswered requests was executed, GOODBYE has the reason wamp.CloseDrained. A reason is used
// because client libraries hide GOODBYE.Details. A client has to opt in, since existing programs expect
// wamp.close.system_shutdown. If some may have been executed, the detail lastRequestKey names the last request that the
// router has started. Requests start in the order of their arrival.

const (
	// repeatsCallsKey is the entry of HELLO.Details.authextra by which a client states that it reconnects after GOODBYE,
	// and repeats the calls that were not executed.
	repeatsCallsKey = "repeats_calls"
	// lastRequestKey is the detail of GOODBYE with the id of the last call or publication that may have been executed.
	lastRequestKey = "x_last_request"
	// publicationWait is how long GOODBYE waits for a publication that is being handled. It is shorter than the time
	// after which the connection is closed.
	publicationWait = 500 * time.Millisecond
)

// startedRequests records which calls and publications the router has started, for a client that repeats the others after
// GOODBYE. The connection's reader writes it before it checks that the session is open. The sender of GOODBYE reads it after
// it has marked the session as leaving. So either the GOODBYE accounts for a request, or that request is never started.
type startedRequests struct {
	last       atomic.Uint64
	publishing atomic.Bool
	// delayedGoodbye sends a GOODBYE that was delayed until the current publication is handled. It is nil if none is pending.
	// Session.welcomeMu guards it.
	delayedGoodbye func()
}

// recordAndHandle passes the current request to the handler. It first records a CALL or PUBLISH as started, so that GOODBYE
// can state which requests may have been executed. It must not be used for a lease renewal that overtakes earlier requests.
func (s *Session) recordAndHandle() {
	if s.startedRequests == nil || s.in.Type != wamp.Call && s.in.Type != wamp.Publish {
		s.handle(false)
		return
	}
	if s.in.Type == wamp.Publish {
		s.startedRequests.publishing.Store(true)
		defer s.endPublication()
	}
	s.startedRequests.last.Store(max(s.startedRequests.last.Load(), uint64(s.in.Request)))
	if s.Open() {
		s.handle(false)
	}
}

func (s *Session) endPublication() {
	s.startedRequests.publishing.Store(false)
	if !s.Open() {
		s.sendDelayedGoodbye()
	}
}

// sendGoodbye sends the router's GOODBYE. At shutdown it may delay the GOODBYE until the publication that is being handled
// has got its PUBLISHED. Called with welcomeMu held, when the session is no longer open.
func (s *Session) sendGoodbye(reason, message string) {
	if s.startedRequests == nil || reason != wamp.CloseSystemShutdown || !s.startedRequests.publishing.Load() {
		s.sendClosing(s.buildGoodbye(reason, message))
		return
	}
	timer := time.AfterFunc(publicationWait, s.sendDelayedGoodbye)
	s.startedRequests.delayedGoodbye = func() {
		timer.Stop()
		s.sendClosing(s.buildGoodbye(reason, message))
	}
}

func (s *Session) sendDelayedGoodbye() {
	s.welcomeMu.Lock()
	defer s.welcomeMu.Unlock()
	if send := s.startedRequests.delayedGoodbye; send != nil {
		s.startedRequests.delayedGoodbye = nil
		send()
	}
}

// buildGoodbye returns the GOODBYE with which the router ends the session. Called with welcomeMu held.
func (s *Session) buildGoodbye(reason, message string) *wamp.Message {
	details := map[string]any{}
	if message == "" && s.DrainTimedOut.Load() {
		message = "the router stops, and its drainTimeout is over"
	}
	if message != "" {
		details["message"] = message
	}
	switch {
	case s.startedRequests == nil:
	case s.evicted.Load():
		// A killed session must not get the reason wamp.CloseDrained: the client would repeat all its open calls, even those
		// that have run.
		if reason == wamp.CloseDrained {
			reason = wamp.CloseKilled
		}
	case reason != wamp.CloseSystemShutdown:
	case s.answeredAll():
		reason = wamp.CloseDrained
	default:
		details[lastRequestKey] = s.startedRequests.last.Load()
	}
	farewell := goodbye(reason)
	if len(details) > 0 {
		farewell.Dict = wamp.MustDict(s.format, details)
	}
	return farewell
}

// answeredAll reports whether the router has answered every call and publication that it has started. The dealer counts a
// call as open until its answer is sent.
func (s *Session) answeredAll() bool {
	return s.handler != nil && !s.callsEnded && !s.startedRequests.publishing.Load() && s.handler.OpenCalls() == 0
}

// markCallsUnanswered must be called before open calls are ended without an answer. Otherwise GOODBYE could wrongly state that
// every started call was answered.
func (s *Session) markCallsUnanswered() {
	s.welcomeMu.Lock()
	defer s.welcomeMu.Unlock()
	s.callsEnded = true
}
