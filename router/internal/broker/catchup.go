package broker

import (
	"context"

	"github.com/wamp-operator/wamp-operator/router/internal/cluster/events"
)

// replayState says how far a resuming subscriber has caught up after one page of the history was sent to it.
type replayState int

const (
	replayBehind replayState = iota
	// replayAtEnd means that the subscriber lacks only the events that were added to the history while the page was sent.
	replayAtEnd
	replayLive
)

// catchUp replays the history to the resuming subscription s until s can switch to live events, or until ctx or the
// connection ends.
func (b *Broker) catchUp(ctx context.Context, s *subscription) {
	s.mu.Lock() // blocks until the answer to SUBSCRIBE has been written completely
	from := s.resumeState.position
	s.mu.Unlock()
	b.awaitHistory(ctx, s.match, s.uri, from)
	pinned := b.registerReplay(s.match, s.uri, from)
	defer b.unregisterReplay(pinned)
	for state := replayBehind; state != replayLive && b.awaitSendBuffer(ctx, s, pinned); {
		b.readPermits.acquire()
		state = b.sendPage(ctx, s, pinned)
		// Send the last few events without releasing b.readPermits. The final page is sent while publishers are blocked, so
		// it must be small, and too many new events could arrive during another wait for a permit.
		if state == replayAtEnd {
			state = b.sendPage(ctx, s, pinned)
		}
		b.readPermits.release()
	}
}

// awaitSendBuffer waits while the send buffer of s is full, and marks its replay of the history as paused meanwhile. It
// returns false if the replay must stop, because ctx or the session has ended.
func (b *Broker) awaitSendBuffer(ctx context.Context, s *subscription, pinned *historyReplay) bool {
	to := s.client.session
	if !to.ClientIsSlow() {
		return ctx.Err() == nil && to.Open()
	}
	b.updateReplays(func() { pinned.paused = true })
	defer b.updateReplays(func() { pinned.paused = false })
	return to.WaitRoom(ctx) == nil
}

// sendPage sends the next page of the history to s, or as much as fits into its send buffer. Only the last page is sent with
// sequencer.mu held, so that no new event is missed between that page and the switch to live events.
func (b *Broker) sendPage(ctx context.Context, s *subscription, pinned *historyReplay) replayState {
	f := s.resumeState
	to := s.client.session
	sentBytes := 0
	b.sequencer.mu.Lock()
	p := b.pageAfter(s.match, s.uri, f.position)
	last := !p.more && (maySendUnderLock(p.events) || p.mayRepeatEvents)
	if last {
		defer b.sequencer.mu.Unlock()
	} else {
		b.sequencer.mu.Unlock()
	}
	p = b.readableBy(to, p, s.authorizerAnswer.Load())
	b.beginPage(s, p)
	for _, e := range p.events {
		sentBytes += eventSize(e)
		if !b.sendStored(ctx, s, e) || to.Congested() {
			b.advanceReplay(pinned, f.position, sentBytes)
			return replayBehind
		}
	}
	f.position = p.end
	b.advanceReplay(pinned, f.position, sentBytes)
	switch {
	case p.more:
		return replayBehind
	case !last:
		return replayAtEnd
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	f.live = true
	f.caughtUpAt = p.end.Time
	return replayLive
}

// beginPage sets the history position of s to the start of p, and sends a gap notice if events before p may be missing.
func (b *Broker) beginPage(s *subscription, p historyPage) {
	s.mu.Lock()
	defer s.mu.Unlock()
	f := s.resumeState
	from := f.position
	f.position = p.start
	if f.coveredByOneRule && !b.history.Load().covers(s.match, s.uri) {
		f.coveredByOneRule = false
		f.missedEvents = true
	}
	if (p.gap || f.missedEvents) && !s.ended {
		f.missedEvents = false
		b.notifySkip(s, from)
	}
}

// sendStored sends one event of the history to s, unless it is the client's own, and advances the position of s. It returns
// false if ctx has ended.
func (b *Broker) sendStored(ctx context.Context, s *subscription, e *events.Event) bool {
	f := s.resumeState
	f.sendMu.Lock()
	defer f.sendMu.Unlock()
	if ctx.Err() != nil {
		return false
	}
	f.position = f.position.With(e.Origin, sequenceOf(e))
	if sender, _ := e.Options.Uint(senderOption); !s.client.isSender(sender) {
		b.recordResumable(s, e.Topic, s.send(e, s.detailsWithPosition(e)))
	}
	return true
}
