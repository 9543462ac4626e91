package load

import (
	"cmp"
	"errors"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/testing/judge/history"
	"github.com/wamp-operator/wamp-operator/router/wamp"
	"github.com/wamp-operator/wamp-operator/test/chaos/client"
)

// With LanesConfig.Services, the callees also act as callers. Each calls BackendURI before it answers an invocation. It
// also makes overlapping background calls, so that it always has a call open.

// BackendURI is a roundrobin procedure that all services register and call.
const BackendURI = "chaos.backend"

const (
	// backendLane is the first argument of each call of BackendURI, in place of a lane ID. The second argument is the
	// call's duration in nanoseconds.
	backendLane            = 1 << 30
	backgroundCallInterval = 50 * time.Millisecond
	backgroundCallDuration = 200 * time.Millisecond
)

func callBackend(s *client.Session, work time.Duration, then client.ReceiverFunc) bool {
	return s.Call(BackendURI, client.AppendNumbers(nil, backendLane, uint64(work)), then)
}

// openService registers BackendURI. It then registers the lanes' procedures and starts the background calls.
func (d *calleeSession) openService(s *client.Session) {
	s.Register(BackendURI, "roundrobin", client.ReceiverFunc(func(a *client.Answer) {
		switch {
		case a.Lost != nil:
		case a.Error != "":
			time.AfterFunc(registerAgain, func() { d.openService(s) })
		default:
			d.registerLanes(s)
			d.callee.runBackgroundCalls(s)
		}
	}))
}

// yieldAfterBackend calls BackendURI, and then answers the invocation with result, or with the error of that nested
// call.
func yieldAfterBackend(s *client.Session, invocation wamp.ID, result uint64) {
	callBackend(s, 0, func(a *client.Answer) {
		if a.Lost != nil || a.Error != "" {
			s.Fail(invocation, cmp.Or(a.Error, wamp.ErrCanceled))
			return
		}
		s.Yield(invocation, client.AppendNumbers(nil, result))
	})
}

// runBackgroundCalls makes calls until the session ends. It also repeats the calls that were not executed because of the last GOODBYE.
func (c *callee) runBackgroundCalls(s *client.Session) {
	for due := c.dismissed.Swap(0) + 1; due > 0; due-- {
		if !callBackend(s, backgroundCallDuration, c.backgroundCallEnded) {
			c.dismissed.Add(due - 1)
			return
		}
	}
	time.AfterFunc(backgroundCallInterval, func() { c.runBackgroundCalls(s) })
}

func (c *callee) backgroundCallEnded(a *client.Answer) {
	t := &c.w.Tally
	switch {
	case errors.Is(a.Lost, client.ErrDismissed), a.Error == wamp.ErrUnavailable: // The call was not executed, so repeat it.
		c.dismissed.Add(1)
		t.repeated.Add(1)
		return
	case a.Lost != nil:
		t.lost.Add(1)
	case a.Error != "":
		t.fail(history.Op{Procedure: BackendURI, Error: a.Error})
	default:
		t.results.Add(1)
	}
	t.calls.Add(1)
}

// serveBackend answers a call of BackendURI after the given duration.
func serveBackend(s *client.Session, invocation wamp.ID, work time.Duration) {
	time.AfterFunc(work, func() { s.Yield(invocation, client.AppendNumbers(nil)) })
}
