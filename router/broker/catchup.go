package broker

import (
	"context"

	"github.com/wamp-operator/wamp-operator/router/cluster"
)

// replayState is the state of a follower after a page.
type replayState int

const (
	replayBehind replayState = iota
	// replayAtEnd means that the follower lacks only the events that were admitted while the page was sent.
	replayAtEnd
	replayLive
)

// catchUp sends stored events until the follower is live, or until ctx or its connection ends.
func (b *Broker) catchUp(ctx context.Context, s *subscription) {
	s.mu.Lock() // waits for the rest of the answer to SUBSCRIBE
	from := s.follower.at
	s.mu.Unlock()
	b.awaitHistory(ctx, s.match, s.uri, from)
	pinned := b.pinAt(s.match, s.uri, from)
	defer b.unpin(pinned)
	for state := replayBehind; state != replayLive && b.awaitRoom(ctx, s, pinned); {
		b.turns.take()
		state = b.sendPage(ctx, s, pinned)
		if state == replayAtEnd { // by the next turn, the rest might no longer be light
			state = b.sendPage(ctx, s, pinned)
		}
		b.turns.release()
	}
}

// awaitRoom waits while the connection of a follower is full, and reports whether its replay goes on.
func (b *Broker) awaitRoom(ctx context.Context, s *subscription, pinned *pin) bool {
	to := s.client.session
	if !to.ClientIsSlow() {
		return ctx.Err() == nil && to.Open()
	}
	b.changePins(func() { pinned.paused = true })
	defer b.changePins(func() { pinned.paused = false })
	return to.WaitRoom(ctx) == nil
}

// sendPage sends the next page, or the part that fits into the connection. Only the last page is sent with journal.mu
// held, so that no event is admitted between it and the live ones.
func (b *Broker) sendPage(ctx context.Context, s *subscription, pinned *pin) replayState {
	f := s.follower
	to := s.client.session
	sentBytes := 0
	b.journal.mu.Lock()
	p := b.pageAfter(s.match, s.uri, f.at)
	last := !p.more && (areLight(p.events) || p.rewound)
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

// beginPage moves a follower to the start of a page, with a gap notice if it may miss events.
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

// sendStored sends an event of a page. It reports false if ctx has ended.
func (b *Broker) sendStored(ctx context.Context, s *subscription, e *cluster.Event) bool {
	f := s.follower
	f.sending.Lock()
	defer f.sending.Unlock()
	if ctx.Err() != nil {
		return false
	}
	f.at = f.at.With(e.Origin, place(e))
	b.sendToFollower(s, e, s.detailsWithPosition(e))
	return true
}
