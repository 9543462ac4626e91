package client

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"sync"
	"time"
)

// This file lets a stopping client handle the events that have arrived.

const (
	// eventDeadline is the time after the beginning of a stop until which events are handled. The wait needs a limit because a
	// handler may be blocked on a channel that is no longer read.
	eventDeadline = 20 * time.Second
	// lateWorkGrace is how long a stop waits for open publications, for handlers whose session is lost, and for calls that begin
	// after the last invocation is answered. Events get at least as long.
	lateWorkGrace = 5 * time.Second
)

// timeForEvents returns how long a stop that has begun at the given time may still wait for events.
func timeForEvents(began time.Time) time.Duration {
	return max(eventDeadline-time.Since(began), lateWorkGrace)
}

// waitWhile waits until busy reports false or limit has passed, and returns what is left of limit.
func waitWhile(limit time.Duration, busy func() bool) time.Duration {
	deadline := time.Now().Add(limit)
	for busy() && time.Now().Before(deadline) {
		time.Sleep(pausePollInterval)
	}
	return time.Until(deadline)
}

// queueSet is a set of queues. Its zero value is empty.
type queueSet struct {
	mu     sync.Mutex
	queues map[*eventQueue]struct{}
}

func (s *queueSet) add(q *eventQueue) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.queues == nil {
		s.queues = map[*eventQueue]struct{}{}
	}
	s.queues[q] = struct{}{}
}

func (s *queueSet) remove(q *eventQueue) {
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.queues, q)
}

func (s *queueSet) list() []*eventQueue {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.Collect(maps.Keys(s.queues))
}

// hasBusyQueues reports whether an event or a gap waits for a handler, or is being handled.
func (c *Client) hasBusyQueues() bool { return len(c.busyQueues.list()) > 0 }

// finishBusySubscriptions ends the subscriptions whose handlers are running, and reports whether they may have more events to
// handle. It keeps idle subscriptions, since a handler or an open call may depend on their events.
func (c *Client) finishBusySubscriptions() bool {
	for _, q := range c.busyQueues.list() {
		q.owner.Load().finish()
	}
	if s := c.current.Load(); s != nil {
		s.mu.Lock()
		unanswered := len(s.unsubscribing)
		s.mu.Unlock()
		if unanswered > 0 {
			return true
		}
	}
	return c.hasBusyQueues()
}

// finishSubscriptions ends the remaining subscriptions, and waits until their last events are handled. Otherwise those would
// arrive behind GOODBYE, when their handlers can no longer call or publish. It returns what is left of limit.
func (c *Client) finishSubscriptions(ctx context.Context, limit time.Duration) time.Duration {
	for _, b := range c.bindings() {
		if b.subscription != nil {
			b.subscription.finish()
		}
	}
	answersDue := time.Now().Add(lateWorkGrace) // a frozen router must not use up limit
	return waitWhile(limit, func() bool {
		return c.finishBusySubscriptions() && ctx.Err() == nil && (time.Now().Before(answersDue) || c.hasBusyQueues())
	})
}

// finish ends the subscription for a stop. Its handler still gets the events that precede the router's answer.
func (sub *Subscription) finish() {
	if !sub.finishing.Swap(true) {
		sub.reportSkipped()
	}
	sub.beginRelease()
}

// dropOverdueEvents calls dropUnhandledEvents if a handler is busy and no time is left for it, and otherwise returns nil. It must
// precede Close, which fails the handler's requests. The handler could then return at once, and seem to have finished.
func (c *Client) dropOverdueEvents(left time.Duration) error {
	if left > 0 || !c.hasBusyQueues() {
		return nil
	}
	return c.dropUnhandledEvents()
}

// dropUnhandledEvents keeps further handlers from starting. It logs the events that remain, and returns an error if there are
// any, or if events were lost earlier.
func (c *Client) dropUnhandledEvents() error {
	failures := []error{c.lossError()}
	for _, q := range c.busyQueues.list() {
		q.abandoned.Store(true)
		q.mu.Lock()
		q.logDropped()
		q.mu.Unlock()
		if n := q.unhandled.Load(); n > 0 {
			slog.Error("WAMP client has stopped before its events were handled", "topic", q.uri, "events", n)
			failures = append(failures, fmt.Errorf("dropped %d events of %s: not handled before the end of the stop", n, q.uri))
		}
	}
	return errors.Join(failures...)
}
