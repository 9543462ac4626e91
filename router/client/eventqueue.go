package client

import (
	"log/slog"
	"sync"
	"sync/atomic"
)

// eventQueue passes the events of a subscription to its handler, one at a time.
type eventQueue struct {
	c   *Client
	uri string
	// owner is the subscription whose handlers get the events. It changes when a subscription of Config.OnConnect is replaced.
	owner atomic.Pointer[Subscription]
	// hooks points to the hooks of the Service, or is nil.
	hooks *hooks
	// candidacy orders the events among the changes of Service.Active, or is nil.
	candidacy *candidacy
	// loop is nil except for Service.Events.
	loop *readingLoop
	// unhandled counts the events that the handler has not finished, including the batch that run has already taken from the
	// queue.
	unhandled atomic.Int64
	// unhandledBytes is the total size of those events.
	unhandledBytes atomic.Int64
	// abandoned is true once a stop has given up on the remaining events.
	abandoned atomic.Bool

	mu     sync.Mutex
	events []queuedEvent
	// running is true while a goroutine runs the method run. Client.busyQueues has the queue for that time.
	running bool
	dropped uint64
	// loggedDrops is the total number of dropped events as of the last log line about them.
	loggedDrops uint64
	// reportedLoss is true if addLoss has reported a loss since the queue was last empty.
	reportedLoss bool
	// overflowed is true once loop.overflow is queued, which is the last event.
	overflowed bool
}

// queuedEvent is an event, or a call of onGap if event is nil. period is nil unless the queue has a candidacy.
type queuedEvent struct {
	event  *Event
	period *period
}

// add queues an event for the handler, or drops it if the queue is full.
func (q *eventQueue) add(e *Event) {
	q.mu.Lock()
	defer q.mu.Unlock()
	switch {
	case q.overflowed:
	case q.loop != nil && q.hasReached(softEventLimit):
		q.overflowed = true
		q.enqueueEvent(q.loop.overflow)
	case q.hasReached(hardEventLimit):
		q.dropped++
		q.enqueueLoss()
	default:
		q.enqueueEvent(e)
	}
}

// enqueueEvent counts and queues an event. q.mu must be held.
func (q *eventQueue) enqueueEvent(e *Event) {
	q.unhandled.Add(1)
	q.unhandledBytes.Add(int64(e.size()))
	q.enqueue(e)
}

// addLoss reports that events are missing because the handler was too slow: to onGap, and without that function as an error.
func (q *eventQueue) addLoss() {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.enqueueLoss()
}

// enqueueLoss implements addLoss. q.mu must be held.
func (q *eventQueue) enqueueLoss() {
	q.enqueueGap()
	if q.owner.Load().handlers.onGap == nil && !q.reportedLoss {
		q.reportedLoss = q.running
		q.c.reportLoss(q.uri)
	}
}

// addGap queues a call of onGap, if the subscription has that function.
func (q *eventQueue) addGap() {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.enqueueGap()
}

// enqueueGap implements addGap. Consecutive gaps are merged. q.mu must be held.
func (q *eventQueue) enqueueGap() {
	n := len(q.events)
	if q.owner.Load().handlers.onGap != nil && !q.overflowed && (n == 0 || q.events[n-1].event != nil) {
		q.enqueue(nil)
	}
}

// enqueue appends e to the queue, and starts the goroutine that calls the handler unless it is running. q.mu must be held.
func (q *eventQueue) enqueue(e *Event) {
	queued := queuedEvent{event: e}
	if q.candidacy != nil {
		queued.period = q.candidacy.timeline.addEvent()
	}
	q.events = append(q.events, queued)
	if !q.running {
		q.running = true
		q.c.busyQueues.add(q)
		go q.run()
	}
}

func (q *eventQueue) run() {
	var spare []queuedEvent
	for {
		q.mu.Lock()
		events := q.events
		q.events = spare[:0]
		if len(events) == 0 {
			q.logDropped()
			q.reportedLoss = false
			q.running = false
			q.events = nil
			q.c.busyQueues.remove(q)
			q.mu.Unlock()
			return
		}
		q.mu.Unlock()
		for i, queued := range events {
			events[i] = queuedEvent{}
			q.deliverInTurn(queued)
		}
		spare = events
	}
}

func (q *eventQueue) deliverInTurn(queued queuedEvent) {
	if queued.period != nil {
		defer q.candidacy.timeline.finishEvent(queued.period)
		q.candidacy.awaitTurn(q.c.ctx, queued.period)
	}
	if !q.abandoned.Load() {
		q.deliver(queued.event)
	}
}

func (q *eventQueue) deliver(e *Event) {
	defer func() {
		if value := recover(); value != nil {
			newPanicError(value).log("uri", q.uri)
		}
	}()
	handlers := &q.owner.Load().handlers
	if e == nil {
		if handlers.onGap != nil {
			handlers.onGap()
		}
		return
	}
	defer q.unhandled.Add(-1)
	defer q.unhandledBytes.Add(-int64(e.size()))
	if q.c.cfg.Tracer != nil {
		q.handleInSpan(e, handlers.handler)
		return
	}
	_ = q.hooks.event(e, handlers.handler) // a handler's error is already logged; only a Tracer would need it
}

func (q *eventQueue) handleInSpan(e *Event, handler func(*Event)) {
	operation := Operation{URI: e.Topic, Declared: q.uri, IsEvent: true, Address: q.c.routerAddress()}
	ctx, end := q.c.cfg.Tracer.StartHandling(e.Context(), operation, e.traceContext())
	e.ctx = ctx
	var err error = &panicError{}
	defer func() { end(err) }()
	err = q.hooks.event(e, handler)
}

// logDropped logs how many events were dropped since it last logged, if any. q.mu must be held.
func (q *eventQueue) logDropped() {
	if q.dropped > q.loggedDrops {
		slog.Warn("WAMP events were dropped because their handler was too slow", "topic", q.uri, "dropped", q.dropped-q.loggedDrops)
		q.loggedDrops = q.dropped
	}
}
