package broker

import (
	"context"

	"github.com/wamp-operator/wamp-operator/router/cluster"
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
	from := s.follower.at
	s.mu.Unlock()
	b.awaitHistory(ctx, s.match, s.uri, from)
	pinned := b.pinAt(s.match, s.uri, from)
	defer b.unpin(pinned)
	for state := replayBehind; state != replayLive && b.awaitRoom(ctx, s, pinned); {
		b.readPermits.acquire()
		state = b.sendPage(ctx, s, pinned)
		// Send the last few events without releasing the semaphore for history readers. During another wait for it, too many
		// events could arrive to send them while publishers are blocked.
		if state == replayAtEnd {
			state = b.sendPage(ctx, s, pinned)
		}
		b.readPermits.release()
	}
}

// awaitSendBuffer waits while the send buffer of s is full, and marks its replay of the history as paused meanwhile. It
// returns false if the replay must stop, because ctx or the session has ended.
func (b *Broker) awaitRoom(ctx context.Context, s *subscription, pinned *pin) bool {
	to := s.client.session
	if !to.ClientIsSlow() {
		return ctx.Err() == nil && to.Open()
	}
	b.changePins(func() { pinned.paused = true })
	defer b.changePins(func() { pinned.paused = false })
	return to.WaitRoom(ctx) == nil
}

// sendPage sends the next page of the history to s, or as much as fits into its send buffer. Only the last page is sent with
// sequencer.mu held, so that no new event is missed between that page and the switch to live events.
func (b *Broker) sendPage(ctx context.Context, s *subscription, pinned *pin) replayState {
	f := s.follower
	to := s.client.session
	sentBytes := 0
	b.journal.mu.Lock()
	p := b.pageAfter(s.match, s.uri, f.at)
	last := !p.more && (areSmall(p.events) || p.rewound)
	if last {
		defer b.journal.mu.Unlock()
	} else {
		b.journal.mu.Unlock()
	}
	p = b.readableBy(to, p, s.answer.Load())
	b.beginPage(s, p)
	for _, e := range p.events {
		sentBytes += eventSize(e)
		if !b.sendStored(ctx, s, e) || to.Congested() {
			b.movePin(pinned, f.at, sentBytes)
			return replayBehind
		}
	}
	f.at = p.end
	b.movePin(pinned, f.at, sentBytes)
	switch {
	case p.more:
		return replayBehind
	case !last:
		return replayAtEnd
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	f.live = true
	f.caughtUp = p.end.Time
	return replayLive
}

// beginPage sets the history position of s to the start of p, and sends a gap notice if events before p may be missing.
func (b *Broker) beginPage(s *subscription, p page) {
	s.mu.Lock()
	defer s.mu.Unlock()
	f := s.follower
	from := f.at
	f.at = p.start
	if f.covered && !b.history.Load().covers(s.match, s.uri) {
		f.covered = false
		f.gap = true
	}
	if (p.gap || f.gap) && !s.ended {
		f.gap = false
		b.notifySkip(s, from)
	}
}

// sendStored sends one event of the history to s, and advances its position. It returns false if ctx has ended.
func (b *Broker) sendStored(ctx context.Context, s *subscription, e *cluster.Event) bool {
	f := s.follower
	f.sending.Lock()
	defer f.sending.Unlock()
	if ctx.Err() != nil {
		return false
	}
	f.at = f.at.With(e.Origin, sequenceOf(e))
	b.sendToFollower(s, e, s.detailsWithPosition(e))
	return true
}
