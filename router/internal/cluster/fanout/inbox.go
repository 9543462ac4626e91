package fanout

import (
	"runtime"
	"sync"
	"sync/atomic"

	"github.com/wamp-operator/wamp-operator/internal/budget"
	"github.com/wamp-operator/wamp-operator/internal/netio/backlog"
)

const (
	// workPerBatch is how much work, counted in deliveries of small events, is done before the sending router gets a confirmation
	// and the subscribers are flushed. It is half of the flow-control window, so that the sender can refill the other half
	// meanwhile.
	workPerBatch = window / 2
	// yieldAfter is how much work, counted in deliveries of small events, is done between two calls of runtime.Gosched.
	yieldAfter = 4 << 10
	// eventOverhead is the approximate memory of a queued event besides its frame, in bytes.
	eventOverhead = 400
)

// Inbox queues the events that arrive from other routers. It keeps one queue for each sending router and realm, as long as
// that queue has events. A queue outlives its link, so that its events are still delivered, and before those of the next
// link. It is safe for concurrent use.
type Inbox struct {
	// Memory is charged for the queued events, but does not limit them: the senders' flow-control windows do. It may be nil.
	Memory *budget.Budget
	// Go runs a function in a new goroutine.
	Go func(func())

	count  atomic.Int32 // len(queues); lets MustQueue skip the lock while there is no queue
	mu     sync.Mutex
	queues map[Source]*queue
}

// Source identifies a queue of the Inbox by the sending router and the realm.
type Source struct{ Router, Realm string }

// Event is an event from another router that waits in the Inbox for delivery.
type Event struct {
	Position uint64 // the flow-control offset to confirm after the delivery; see Header.Position
	Bytes    int
	// Deliver delivers the event to its subscribers. via collects the writes, and is flushed later.
	Deliver func(via *backlog.Via)
	// Link is the link on which the event arrived.
	Link Confirmer
}

// Confirmer tells the router at the other end of a link how far its events have been delivered.
type Confirmer interface {
	ConfirmEvents(realm string, position uint64)
}

// queue holds the waiting events of one Source. One goroutine delivers them for as long as the queue is in Inbox.queues.
type queue struct {
	// The fields are guarded by Inbox.mu.
	events []Event
	// undelivered is the number of events that wait or are being delivered. It is decremented before they are confirmed,
	// because after the confirmation the sender's events may bypass the queue again.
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
	return q != nil && q.undelivered > 0 // do not overtake events that are still queued from an earlier link to that router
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

// takeBatch removes and returns the next events of q, which must not be empty. All returned events have arrived on the same
// link.
func (in *Inbox) takeBatch(q *queue) []Event {
	in.mu.Lock()
	defer in.mu.Unlock()
	first := q.events[0]
	n := 1
	for n < len(q.events) && q.events[n].Link == first.Link && q.events[n].Position-first.Position < workPerBatch {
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
