package calls

import (
	"cmp"
	"context"
	"sync"
	"time"

	"github.com/cenkalti/backoff/v7"

	"github.com/wamp-operator/wamp-operator/internal/netio/backlog"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/waiting"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/wire"
	"github.com/wamp-operator/wamp-operator/router/internal/registry"
)

// answerStream sends the progressive results of one call to a caller on another router. It keeps them in order while the
// links are down. It also counts the bytes that the caller has not received yet, and slows down the callee if there are too
// many.
type answerStream struct {
	mu        sync.Mutex
	buffering bool // true while answers are queued in unsent, after a send has failed
	unsent    []*wire.Frame
	// dropped is true once buffered answers have been discarded. All later answers are discarded too, since the caller must
	// see no gap.
	dropped bool

	sent, acked uint64        // bytes sent, and bytes that the caller has received
	wake        chan struct{} // closed when the caller's router reports progress; nil if nothing waits
}

func (s *answerStream) send(c *RemoteCaller, via *backlog.Via, f *wire.Frame) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.dropped || !s.buffering && wire.Send(c.callerRouter, via, *f) {
		return
	}
	s.unsent = append(s.unsent, c.x.copyFrame(f))
	if !s.buffering {
		s.buffering = true
		s.retry(c, c.x.clock.Now())
	}
}

func (s *answerStream) retry(c *RemoteCaller, since time.Time) {
	c.x.clock.AfterFunc(RetryInterval, func() {
		s.mu.Lock()
		defer s.mu.Unlock()
		for len(s.unsent) > 0 && wire.Send(c.callerRouter, nil, *s.unsent[0]) {
			c.x.freeFrame(s.unsent[0])
			s.unsent = s.unsent[1:]
		}
		switch {
		case len(s.unsent) == 0:
			s.buffering = false
		case c.x.clock.Now().Sub(since) < waiting.RouteWait && c.x.table.Member(c.callerRouter.Hash) == c.callerRouter:
			s.retry(c, since)
		default:
			for _, f := range s.unsent {
				c.x.freeFrame(f)
			}
			s.unsent = nil
			s.dropped = true
		}
	})
}

const (
	// answerWindow is how many bytes of progressive results may be on their way to a caller on
	// another router, or wait for it there. If there are more, the callee must wait.
	answerWindow = StreamWindow
	// answerOverhead is the number of bytes that flow control counts for each progressive result, in addition to its
	// payload.
	answerOverhead = 64
	// maxResultAckBackoff is the longest pause before the caller's router checks again whether a slow
	// caller has received its results.
	maxResultAckBackoff = 50 * time.Millisecond
)

// count adds the size of the progressive result a to the bytes that await acknowledgement.
func (s *answerStream) count(c *RemoteCaller, a *Answer) {
	s.mu.Lock()
	first := s.sent == 0
	s.sent += uint64(a.Payload.Size() + answerOverhead)
	s.mu.Unlock()
	if first {
		c.x.streams.Set(c.key(), s)
	}
}

// backpressure returns nil if the callee may send more progressive results, or a Waiter if answerWindow bytes or more are
// unacknowledged.
func (s *answerStream) backpressure() Waiter {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.sent-s.acked < answerWindow {
		return nil
	}
	return s
}

// WaitRoom blocks until the next acknowledgement, if too many bytes of progressive results are unacknowledged.
func (s *answerStream) WaitRoom(ctx context.Context) error {
	s.mu.Lock()
	if s.sent-s.acked < answerWindow {
		s.mu.Unlock()
		return nil
	}
	if s.wake == nil {
		s.wake = make(chan struct{})
	}
	wake := s.wake
	s.mu.Unlock()
	select {
	case <-wake:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

// onResultsAck handles the report of how many bytes the caller has received.
func (rt *Router) onResultsAck(from *registry.Member, taken wire.ResultsAck) {
	s, ok := rt.streams.Get(remoteCall{from, taken.Number})
	if !ok {
		return
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.acked = max(s.acked, min(taken.Bytes, s.sent))
	if s.wake != nil {
		close(s.wake)
		s.wake = nil
	}
}

// resultWindow is the counterpart of answerStream at the caller's router. It counts the bytes of progressive results, to
// acknowledge them to the callee's router.
type resultWindow struct {
	mu                 sync.Mutex
	received, reported uint64 // bytes received, and bytes acknowledged
	ackDelayed         bool   // an acknowledgement is delayed because the caller is slow
}

// countReceivedResult counts a progressive result for a local caller, and sends an acknowledgement after each quarter of
// answerWindow.
func (rt *Router) countReceivedResult(from *registry.Member, call uint64, c *openCall, size int) {
	window := c.window
	if window == nil {
		window = &resultWindow{}
		open := rt.open.update(call, func(c *openCall) {
			c.window = cmp.Or(c.window, window)
			window = c.window
		})
		if !open {
			return
		}
	}
	window.mu.Lock()
	window.received += uint64(size + answerOverhead)
	due := window.received-window.reported >= answerWindow/4 && !window.ackDelayed
	window.mu.Unlock()
	if due {
		rt.ackResults(from, call, c.caller, window, ackBackoff)
	}
}

// ackBackoff is the back-off with which ackResults begins. Each call advances its own copy.
var ackBackoff = backoff.ExponentialBackOff{InitialInterval: RetryInterval, Multiplier: 2, MaxInterval: maxResultAckBackoff}

// ackResults acknowledges the received bytes to the callee's router. While the caller cannot accept more results, it
// retries with back-off instead.
func (rt *Router) ackResults(to *registry.Member, call uint64, caller Caller, t *resultWindow, pauses backoff.ExponentialBackOff) {
	room := caller.Room() == nil
	t.mu.Lock()
	t.ackDelayed = !room
	received := t.received
	if room {
		t.reported = received
	}
	t.mu.Unlock()
	switch {
	case room:
		wire.Send(to, nil, wire.ResultsAck{Number: call, Bytes: received})
	case caller.Open():
		pause := pauses.NextBackOff()
		rt.clock.AfterFunc(pause, func() { rt.ackResults(to, call, caller, t, pauses) })
	}
}

// Origin returns the name of the caller's router, and that router's number for the call.
func (c *RemoteCaller) Origin() (replica string, call uint64) { return c.callerRouter.Replica, c.call }
