package fanout

import (
	"context"
	"slices"
	"sync/atomic"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/netio/backlog"
)

const (
	// maxOrderingWait is the longest that a session's message waits for the delivery of the session's earlier events.
	maxOrderingWait = time.Second

	// SubscriberWait is how long a publisher waits for slow subscribers after one event.
	SubscriberWait = 250 * time.Millisecond
	// waitTimeDivisor limits a publisher to spending 1/waitTimeDivisor of its time waiting for slow subscribers, as long as other
	// subscribers keep up.
	waitTimeDivisor = 10
	// allowanceBytes is how many bytes of events a slow subscriber may be sent before publishers must wait; see Allowance.
	allowanceBytes = 64 << 10
)

// Allowance limits the bytes of events that all publishers together may send to a slow subscriber without waiting. A limit
// for each publisher would not suffice, because each HTTP request is a new publisher. The zero value is a full allowance. It
// is safe for concurrent use.
type Allowance struct{ used atomic.Int32 }

// Renew resets the count of bytes that publishers have sent to a slow subscriber without waiting. It is called when the
// subscriber's send buffer has room again.
func (a *Allowance) Renew() {
	if a.used.Load() != 0 {
		a.used.Store(0)
	}
}

// take deducts an event of size bytes from the allowance if it fits, and reports whether it did.
func (a *Allowance) take(size int) bool {
	for {
		used := a.used.Load()
		after := int(used) + size + eventOverhead
		if after > allowanceBytes {
			return false
		}
		if a.used.CompareAndSwap(used, int32(after)) {
			return true
		}
	}
}

// Publisher is the state of one source of events, such as a session. It belongs to one goroutine. The zero value
// is ready to use.
type Publisher struct {
	// KeptUp is true if the current event has a subscriber that is not slow. The broker sets it for each event.
	KeptUp bool
	// ValidTopic caches the last topic that the broker has validated, since the next event usually has the same topic. It
	// may be empty.
	ValidTopic []byte

	// queued lists, for each link, the publisher's last event that the receiving router had to queue, as long as its
	// delivery may be unconfirmed.
	queued []queuedEvent
	// nextWait is the earliest time at which the publisher may again wait for a slow subscriber at the expense of other
	// subscribers.
	nextWait time.Time
	// lastSlow is when the publisher last finished an event that had a slow subscriber.
	lastSlow time.Time
	// lastIsolatedEvent is the publication id of the last event that came more than SubscriberWait after the previous event with a
	// slow subscriber. Such a rare event may skip the wait for slow subscribers.
	lastIsolatedEvent uint64
}

type queuedEvent struct {
	window   *realmWindow
	position uint64
}

func (p *Publisher) noteQueued(f *realmWindow, position uint64) {
	for i := range p.queued {
		if p.queued[i].window == f {
			p.queued[i].position = position
			return
		}
	}
	p.queued = slices.DeleteFunc(p.queued, func(e queuedEvent) bool { return e.window.outbox.closed.Load() })
	p.queued = append(p.queued, queuedEvent{f, position})
}

// AwaitDelivery waits until other routers have confirmed the publisher's queued events, so that no later frame can overtake
// them. It waits for at most maxOrderingWait. via holds the calling goroutine's postponed writes, and may be nil.
func (p *Publisher) AwaitDelivery(via *backlog.Via) {
	queued := slices.DeleteFunc(p.queued, func(e queuedEvent) bool { return e.window.nextConfirmation(e.position) == nil })
	p.queued = nil
	if len(queued) == 0 {
		return
	}
	via.BeforeWait()
	ctx, cancel := context.WithTimeout(context.Background(), maxOrderingWait)
	defer cancel()
	for _, e := range queued {
		e.window.await(ctx, e.position)
	}
}

// HasQueued reports whether the publisher may have unconfirmed events in the queues of other routers. p may be nil.
func (p *Publisher) HasQueued() bool { return p != nil && len(p.queued) > 0 }

// WaitForSlow decides whether the publisher must wait for the slow subscribers of the current event, and if so calls wait,
// which blocks for up to SubscriberWait. It may be called twice for an event: for this router's subscribers, and for those
// of other routers.
//
// Waiting for slow subscribers also delays the publisher's answers, cancellations and pings. So an occasional event causes
// no wait, up to a limited number of bytes (allowance). An event is occasional if it comes more than SubscriberWait after
// the last event with a slow subscriber: waiting could not lower that rate.
//
// If all subscribers are slow, the publisher is too fast, and waits after every event. If some keep up, each wait delays
// them, so the publisher waits only for a small part of its time. That suffices for a subscriber that stalls briefly. A
// subscriber that stays slow falls behind, up to the limits of its connection.
func (p *Publisher) WaitForSlow(publication uint64, size int, allowance *Allowance, wait func()) {
	began := time.Now()
	if began.Sub(p.lastSlow) > SubscriberWait {
		p.lastIsolatedEvent = publication
	}
	defer func() { p.lastSlow = time.Now() }()
	if p.lastIsolatedEvent == publication && allowance.take(size) {
		return
	}
	if !p.KeptUp {
		wait()
		return
	}
	if began.Before(p.nextWait) {
		return
	}
	wait()
	// Limit the time spent waiting for slow subscribers as a token bucket would: each wait postpones the next by
	// waitTimeDivisor times its duration, and at most SubscriberWait of unused waiting time can be saved up.
	if earliest := began.Add(-waitTimeDivisor * SubscriberWait); p.nextWait.Before(earliest) {
		p.nextWait = earliest
	}
	p.nextWait = p.nextWait.Add(waitTimeDivisor * time.Since(began))
}
