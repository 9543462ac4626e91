package client

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"time"

	"github.com/cenkalti/backoff/v7"

	"github.com/wamp-operator/wamp-operator/internal/dialing"
)

const minBackoff = 50 * time.Millisecond

// joinAny tries each address once, and returns the first session that opens. If none does, it returns all errors.
func (c *Client) joinAny(ctx context.Context) (*session, error) {
	var failed []error
	for i := range c.cfg.Addresses {
		s, err := c.join(ctx, i)
		if err == nil {
			return s, nil
		}
		failed = append(failed, err)
		if ctx.Err() != nil {
			break
		}
	}
	return nil, errors.Join(failed...)
}

// connectAndRun retries with a back-off until the first session is open, and then keeps the client connected until it is
// closed.
func (c *Client) connectAndRun() {
	retries := retryLog{client: c, subject: "connection"}
	pauses := newBackoff(minBackoff, c.cfg.MaxBackoff)
	for {
		s, err := c.joinAny(c.ctx)
		if err == nil {
			retries.succeeded()
			c.run(s)
			return
		}
		if c.ctx.Err() != nil {
			return
		}
		retries.failed(fmt.Errorf("not connected: %w", err))
		if c.cfg.paced {
			c.connectPaced(&retries)
			return
		}
		if !pause(c.ctx, pauses.NextBackOff()) {
			return
		}
	}
}

// run keeps the client connected until it is closed. It restores the registrations and subscriptions in each session,
// starting with s, and opens a new session when one ends.
func (c *Client) run(s *session) {
	pauses := newBackoff(minBackoff, c.cfg.MaxBackoff)
	interval := pauses.NextBackOff()
	for {
		since := time.Now()
		c.restore(s)
		if s.gate != nil {
			s.gate.releaseAll()
		}
		<-s.ctx.Done()
		next := s.awaitSuccessor()
		c.clearCurrent(s)
		if c.ctx.Err() != nil {
			return
		}
		if c.wasStable(s, time.Since(since)) {
			pauses.Reset()
			interval = pauses.NextBackOff()
		}
		if next != nil {
			c.replaceSession(s, next)
			s = next
			continue
		}
		retries := retryLog{client: c, subject: "connection"}
		retries.failed(fmt.Errorf("%s: the session ended: %w", dialing.Redact(s.Address), s.reason()))
		wait := jittered(interval)
		// No jitter is needed: a stopping router already staggers the disconnection of its clients.
		if s.isRouterStopping() {
			wait = 0
			c.holds.clear()
		}
		next, interval = c.reopen(s.addressIndex, wait, pauses, &retries)
		if next == nil {
			return
		}
		c.replaceSession(s, next)
		s = next
	}
}

// reopen tries the addresses that follow Config.Addresses[at] in turn, until a session opens. It pauses for wait before the
// first attempt, and then for the next intervals of pauses. It returns the session and the interval that it has
// reached. The session is nil if the client is closed.
func (c *Client) reopen(at int, wait time.Duration, pauses *backoff.ExponentialBackOff, retries *retryLog) (*session, time.Duration) {
	var interval time.Duration
	for ; pause(c.ctx, wait); wait = jittered(interval) {
		interval = pauses.NextBackOff()
		var held time.Duration
		at, held = c.holds.next(at, len(c.cfg.Addresses))
		if held > 0 && !pause(c.ctx, held) {
			break
		}
		dial := c.dial
		if interval > c.connectedBackoff() {
			dial = c.dialOnce
		}
		s, err := c.logIn(c.ctx, dial(c.ctx, at), 0)
		if err == nil {
			retries.succeeded()
			return s, interval
		}
		if c.ctx.Err() != nil {
			break
		}
		retries.failed(fmt.Errorf("not connected: %w", err))
	}
	return nil, interval
}

// newBackoff returns a back-off without jitter, whose intervals double from first to longest.
func newBackoff(first, longest time.Duration) *backoff.ExponentialBackOff {
	return &backoff.ExponentialBackOff{InitialInterval: first, Multiplier: 2, MaxInterval: longest}
}

// jittered returns a random time between half of an interval and all of it.
func jittered(interval time.Duration) time.Duration { return interval/2 + rand.N(interval/2+1) }

// pause sleeps for d. It returns false if ctx ends first.
func pause(ctx context.Context, d time.Duration) bool {
	t := time.NewTimer(d)
	defer t.Stop()
	select {
	case <-t.C:
		return true
	case <-ctx.Done():
		return false
	}
}
