package fanout

import (
	"context"
	"slices"
	"sync/atomic"
	"time"

	"github.com/wamp-operator/wamp-operator/router/internal/base/backlog"
)

const (
	// orderWait is how long a message waits for the earlier events of its session at most.
	orderWait = time.Second

	// SubscriberWait is how long a publisher waits for slow subscribers after one event.
	SubscriberWait = 250 * time.Millisecond
	// waitShare is the part of its time that a publisher waits for slow subscribers while others keep up: a tenth.
	waitShare = 10
	// allowanceBytes is the size of an Allowance.
	allowanceBytes = 64 << 10
)

// Allowance limits the events that go to a slow subscriber without a wait, from all publishers together. Each HTTP
// request is a publisher of its own, so the rate of one publisher does not limit them. The zero value is unused. It is
// safe for concurrent use.
type Allowance struct{ used atomic.Int32 }

// Renew records that the subscriber has room again.
func (a *Allowance) Renew() {
	if a.used.Load() != 0 {
		a.used.Store(0)
	}
}

// take reports whether an event of this size fits, and counts it then.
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
	// KeptUp reports that the current event has a subscriber that is not slow. The broker sets it for each event.
	KeptUp bool
	// ValidTopic is the last topic that the broker has found valid, or empty. The next event usually has the same one.
	ValidTopic []byte

	// queued has the last queued event on each link, if it may be unconfirmed.
	queued []queuedEvent
	// nextWait is the earliest time for the next wait that delays other subscribers.
	nextWait time.Time
	// lastSlow is when the publisher last went on after an event with a slow subscriber.
	lastSlow time.Time
	// occasional is the publication id of the last occasional event.
	occasional uint64
}

type queuedEvent struct {
	flow     *flow
	position uint64
}

func (p *Publisher) noteQueued(f *flow, position uint64) {
	for i := range p.queued {
		if p.queued[i].flow == f {
			p.queued[i].position = position
			return
		}
	}
	p.queued = slices.DeleteFunc(p.queued, func(e queuedEvent) bool { return e.flow.outbox.closed.Load() })
	p.queued = append(p.queued, queuedEvent{f, position})
}

// AwaitDelivery waits until no frame can overtake an event of the publisher, but no longer than a second. via
// belongs to the calling goroutine, and may be nil.
func (p *Publisher) AwaitDelivery(via *backlog.Via) {
	queued := slices.DeleteFunc(p.queued, func(e queuedEvent) bool { return e.flow.pending(e.position) == nil })
	p.queued = nil
	if len(queued) == 0 {
		return
	}
	via.BeforeWait()
	ctx, cancel := context.WithTimeout(context.Background(), orderWait)
	defer cancel()
	for _, e := range queued {
		e.flow.await(ctx, e.position)
	}
}

// HasQueued reports whether AwaitDelivery may have to wait. It is false for nil.
func (p *Publisher) HasQueued() bool { return p != nil && len(p.queued) > 0 }

// WaitForSlow calls wait, which waits for the slow subscribers of the current event for up to SubscriberWait. An event
// can have such a wait for this router and another one for the others.
//
// A wait also delays the publisher's answers, cancellations and pings. So there is none for an occasional event, if it
// fits into the allowance of the slow subscribers. That is one that comes more than SubscriberWait after the last one
// with a slow subscriber: no wait could lower that rate.
//
// If all subscribers are slow, the publisher is too fast, and waits after every event. If some keep up, each wait
// delays them. So the publisher then waits only for a small part of its time. That bridges the hiccup of a
// subscriber. One that stays slow falls behind, up to the limits of its connection.
func (p *Publisher) WaitForSlow(publication uint64, size int, allowance *Allowance, wait func()) {
	began := time.Now()
	if began.Sub(p.lastSlow) > SubscriberWait {
		p.occasional = publication
	}
	defer func() { p.lastSlow = time.Now() }()
	if p.occasional == publication && allowance.take(size) {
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
	// Time without a wait is saved up for waits of SubscriberWait in total.
	if earliest := began.Add(-waitShare * SubscriberWait); p.nextWait.Before(earliest) {
		p.nextWait = earliest
	}
	p.nextWait = p.nextWait.Add(waitShare * time.Since(began))
}
