package fanout

import (
	"runtime"
	"sync"
	"sync/atomic"

	"github.com/wamp-operator/wamp-operator/router/internal/base/backlog"
	"github.com/wamp-operator/wamp-operator/router/internal/base/budget"
)

const (
	// batch is how many units are delivered before they are confirmed and written. Half a window lets the
	// sender refill the other half meanwhile.
	batch = window / 2
	// yieldAfter is how many units are delivered before other goroutines get the processor.
	yieldAfter = 4 << 10
	// eventOverhead is about what a queued event takes beside its frame.
	eventOverhead = 400
)

// Inbox has the queues of a router: one for each other router and realm, while it has events. A queue outlives
// its link, so that what has arrived is delivered, and before the events of the next link. It is safe for
// concurrent use.
type Inbox struct {
	// Memory counts the queued events. The windows of the senders bound them. It may be nil.
	Memory *budget.Budget
	// Go runs a function in a new goroutine.
	Go func(func())

	count  atomic.Int32 // len(queues), so that inline events need no lock while there is none
	mu     sync.Mutex
	queues map[Source]*queue
}

// Source is where events come from.
type Source struct{ Router, Realm string }

// Event is a queued event.
type Event struct {
	Position uint64 // of its Header
	Bytes    int
	// Deliver delivers the event to its subscribers. via is flushed later.
	Deliver func(via *backlog.Via)
	// Link is the link on which the event arrived.
	Link Confirmer
}

// Confirmer sends confirmations to the Outbox at the other end of a link.
type Confirmer interface {
	ConfirmEvents(realm string, position uint64)
}

// queue has a goroutine as long as it is in Inbox.queues.
type queue struct {
	// The fields are guarded by Inbox.mu.
	events []Event
	// undelivered is the number of events that wait or are being delivered. It is lowered before they are
	// confirmed, since the confirmation allows the sender to send inline again.
	undelivered int
}

// MustQueue reports whether an event must be passed to Add. Otherwise the link's reader delivers it.
func (in *Inbox) MustQueue(from Source, header Header) bool {
	if header.Queued || in.count.Load() == 0 {
		return header.Queued
	}
	in.mu.Lock()
	defer in.mu.Unlock()
	q := in.queues[from]
	return q != nil && q.undelivered > 0 // these events are left from an earlier link
}

// Add appends an event to the queue of its source. It never blocks.
func (in *Inbox) Add(from Source, e Event) {
	in.Memory.Force(e.Bytes + eventOverhead)
	in.mu.Lock()
	defer in.mu.Unlock()
	if q := in.queues[from]; q != nil {
		q.events = append(q.events, e)
		q.undelivered++
		return
	}
	if in.queues == nil {
		in.queues = map[Source]*queue{}
	}
	q := &queue{events: []Event{e}, undelivered: 1}
	in.queues[from] = q
	in.count.Add(1)
	in.Go(func() { in.serve(from, q) })
}

// serve delivers the events of a queue until it is empty. It writes to the subscribers itself: thousands of
// writer goroutines would be ahead of every other goroutine that needs a processor.
func (in *Inbox) serve(from Source, q *queue) {
	var via backlog.Via
	for !in.removeIfEmpty(from, q) {
		events := in.takeBatch(q)
		last := events[len(events)-1]
		in.deliver(events, &via)
		in.mu.Lock()
		q.undelivered -= len(events)
		in.mu.Unlock()
		last.Link.ConfirmEvents(from.Realm, last.Position)
		via.WriteAll()
	}
}

// takeBatch removes the next events from a queue that is not empty. They have arrived on one link.
func (in *Inbox) takeBatch(q *queue) []Event {
	in.mu.Lock()
	defer in.mu.Unlock()
	first := q.events[0]
	n := 1
	for n < len(q.events) && q.events[n].Link == first.Link && q.events[n].Position-first.Position < batch {
		n++
	}
	events := q.events[:n:n]
	q.events = q.events[n:]
	return events
}

func (in *Inbox) deliver(events []Event, via *backlog.Via) {
	yielded := events[0].Position
	for i, e := range events {
		e.Deliver(via)
		events[i] = Event{}
		in.Memory.Give(e.Bytes + eventOverhead)
		if e.Position-yielded >= yieldAfter {
			yielded = e.Position
			runtime.Gosched()
		}
	}
}

func (in *Inbox) removeIfEmpty(from Source, q *queue) bool {
	in.mu.Lock()
	defer in.mu.Unlock()
	if len(q.events) > 0 {
		return false
	}
	delete(in.queues, from)
	in.count.Add(-1)
	return true
}
