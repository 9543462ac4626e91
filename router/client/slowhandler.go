package client

import (
	"cmp"
	"context"
	"fmt"
	"log/slog"
	"time"

	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// WAMP has no flow control for one subscription. When a handler falls behind, the client takes the first of these measures that
// is possible:
//
//  1. It stops reading the connection, so that the router slows the publishers down. As for a stream, only a session without
//     other work does so. In particular, a handler that makes a call gets its answer.
//  2. It skips the events of a topic with a history, and later subscribes again at the position of the last queued event.
//  3. It drops events, and reports that to onGap or as ErrEventsLost. That is the only measure for a topic with several handlers.

// backlogLimit bounds the events that a handler has not finished.
type backlogLimit struct{ events, bytes int64 }

var (
	// softEventLimit is the backlog at which the client tries to stop reading.
	softEventLimit = backlogLimit{events: 1 << 16, bytes: 128 << 20}
	// hardEventLimit is the backlog at which the client queues no further events.
	hardEventLimit = backlogLimit{events: 2 * softEventLimit.events, bytes: 2 * softEventLimit.bytes}
)

// slownessWindow is how long after the measures 1 and 2 a gap is attributed to the slow handler. The router may have
// disconnected the client for reading too slowly, or its history may have been too short.
const slownessWindow = time.Minute

func (q *eventQueue) hasReached(limit backlogLimit) bool {
	return q.unhandled.Load() >= limit.events || q.unhandledBytes.Load() >= limit.bytes
}

// onlyHandlerHasReached reports whether a topic has one handler, which has reached limit. Further handlers would be held up with
// it, and could lose events. It ignores loops of Service.Events, which catch up by themselves.
func onlyHandlerHasReached(queues []*eventQueue, limit backlogLimit) bool {
	return len(queues) == 1 && queues[0].hasReached(limit) && queues[0].loop == nil
}

// awaitHandlers blocks the reader goroutine while t's only queue is at the soft limit, and the session has no other work.
func (s *session) awaitHandlers(t *topic, queues []*eventQueue) {
	for onlyHandlerHasReached(queues, softEventLimit) && s.mayPauseForEvents() && pause(s.c.ctx, pausePollInterval) {
		// Other goroutines may have queued messages for this goroutine to write, so write them during the pause.
		s.conn.Flush(false)
		t.mu.Lock()
		t.slowAt = time.Now()
		t.mu.Unlock()
	}
}

// mayPauseForEvents reports whether the session has no work but the events of one topic.
func (s *session) mayPauseForEvents() bool {
	if s.c.current.Load() != s { // a request may be waiting for the next session, which follows only when this one is read to its end
		return false
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	return !s.mustKeepReading() && len(s.topics) == 1 && s.openRequests.n == 0
}

// skipsEvent reports whether an arriving event is left to the history. id is the topic's subscription in s. t.mu must be held.
func (t *topic) skipsEvent(s *session, id wamp.ID) bool {
	// Without the router's confirmation that it resumes, the topic would lose its position.
	if t.resuming {
		return false
	}
	// After a stop has ended the last subscription, nothing would fetch the events.
	if !t.skipping && t.position != "" && len(t.subscriptions) > 0 && onlyHandlerHasReached(t.queues, hardEventLimit) {
		t.skipping = true
		go t.catchUp(s, id)
	}
	return t.skipping
}

// catchUp waits until the handler has room, and then subscribes again at t.position. If s ends first, the next session does so.
func (t *topic) catchUp(s *session, id wamp.ID) {
	for pause(s.ctx, pausePollInterval) {
		t.mu.Lock()
		skipping := t.skipping
		queues := t.queues
		t.mu.Unlock()
		if !skipping {
			return
		}
		if onlyHandlerHasReached(queues, softEventLimit) {
			continue
		}
		if subs, done := s.detachSubscriptions(id); done {
			s.subscribeAgain(subs)
			return
		}
	}
}

// detachSubscriptions sends UNSUBSCRIBE for id without ending its subscriptions, and returns those. done is false if it has to
// be called again later, because an open SUBSCRIBE may be about to get the same id.
func (s *session) detachSubscriptions(id wamp.ID) (subs []*Subscription, done bool) {
	out := scratchPool.Get().(*scratch)
	defer out.free()
	defer out.via.Flush()
	s.mu.Lock()
	defer s.mu.Unlock()
	subs = s.topics[id]
	if len(subs) == 0 {
		return nil, true
	}
	key := subs[0].bindingKey()
	if s.pendingBinds[key] != nil {
		return nil, false
	}
	for _, sub := range subs {
		sub.mu.Lock()
		if sub.session == s {
			sub.session = nil
		}
		sub.mu.Unlock()
		sub.removeFrom(s, id)
	}
	subs[0].topic.noteRevocation(s)
	s.releaseID(out, key, id, nil)
	return subs, true
}

// subscribeAgain establishes detached subscriptions. A refusal has the effect of a revocation.
func (s *session) subscribeAgain(subs []*Subscription) {
	for _, sub := range subs {
		if sub.dynamic != nil {
			sub.requestIn(s) // it repeats a refused request by itself
			continue
		}
		if err := sub.ensureEstablished(context.Background(), s); err != nil && !isSessionEnd(err) {
			s.c.forgetBinding(&sub.binding)
			sub.end(err)
		}
	}
}

// reportSkipped reports the events that were left to the history as lost for sub, which a stop is ending. A program that
// has passed a position gets them in its next process.
func (sub *Subscription) reportSkipped() {
	sub.c.mu.Lock()
	t := sub.topic
	sub.c.mu.Unlock()
	if t == nil { // sub is about to replace a subscription of Config.OnConnect
		return
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.skipping && !sub.handlers.readsPositions {
		sub.queue.addLoss()
	}
}

// reportLoss logs that events of a topic are lost, passes the error to Config.OnError, and keeps the first for the end of the
// stop. It does not block.
func (c *Client) reportLoss(topic string) {
	err := fmt.Errorf("%s: %w", topic, ErrEventsLost)
	c.firstLoss.CompareAndSwap(nil, &err)
	slog.Error("WAMP events are lost because their handler is too slow", "topic", topic)
	if !c.logsRetries {
		go c.reportError(err)
	}
}

// lossError returns the first error of reportLoss, or nil.
func (c *Client) lossError() error { return *cmp.Or(c.firstLoss.Load(), new(error)) }
