package outgoing

import (
	"context"
	"log/slog"
	"reflect"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/budget"
	"github.com/wamp-operator/wamp-operator/internal/loglimit"
	"github.com/wamp-operator/wamp-operator/internal/pattern"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/events"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// webhook queues and delivers the events of one webhook. Its worker goroutines run only while events are queued.
type webhook struct {
	client   *Client
	memory   *budget.Budget
	log      *slog.Logger
	logLimit loglimit.Limit
	spec     atomic.Pointer[webhookSpec]
	gone     atomic.Pointer[goneURL] // nil until a response has the status 410
	ctx      context.Context         // canceled by close
	cancel   context.CancelFunc
	wg       sync.WaitGroup

	draining                                 atomic.Bool
	queued                                   atomic.Int64 // events that wait or are being sent
	delivered, rejected, expired, overflowed atomic.Uint64
	requests                                 requestCounts
	overflowsLogged                          atomic.Uint64

	mu      sync.Mutex
	waiting []*event // sorted by event.at
	workers int
	// suspended is true during a handover. The workers then put their events back, and exit.
	suspended bool
	// sending is the context of the requests. A handover may end it, and then replaces it.
	sending       context.Context
	abortRequests context.CancelFunc
	changed       chan struct{} // closed and replaced to wake the workers that wait to retry a request
}

// event is a published event that waits in a webhook's queue for delivery.
type event struct {
	message
	publication wamp.ID
	at          time.Time
}

func newWebhook(client *Client, memory *budget.Budget, log *slog.Logger) *webhook {
	w := &webhook{client: client, memory: memory, log: log, changed: make(chan struct{})}
	w.ctx, w.cancel = context.WithCancel(context.Background())
	w.sending, w.abortRequests = context.WithCancel(w.ctx)
	return w
}

// offer queues an event if its topic matches and there is room. It never blocks.
func (w *webhook) offer(e *events.Event) {
	spec := w.spec.Load()
	if !pattern.Matches(spec.match, spec.uri, e.Topic) {
		return
	}
	m := message{e.Topic, e.Details, e.Payload}
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.ctx.Err() != nil {
		return
	}
	if !w.reserve(&m) {
		w.overflowed.Add(1) // a worker logs the overflow, since logging can block
		return
	}
	w.waiting = append(w.waiting, &event{m.clone(), e.Publication, time.Now()})
	w.startWorkers()
}

// reserve counts a message as queued and charges its memory, or returns false if it does not fit. Called with mu held.
func (w *webhook) reserve(m *message) bool {
	if w.room() == 0 || w.memory.Take(m.size()) != nil {
		return false
	}
	w.queued.Add(1)
	return true
}

// release undoes reserve for events that leave this router.
func (w *webhook) release(events ...*event) {
	for _, e := range events {
		w.memory.Give(e.size())
		w.queued.Add(-1)
	}
}

// room returns how many more events queueLength admits.
func (w *webhook) room() int { return max(0, w.spec.Load().queueLength-int(w.queued.Load())) }

// startWorkers starts a goroutine for each queued event, up to the webhook's concurrency limit. Called with mu held.
func (w *webhook) startWorkers() {
	for !w.suspended && w.ctx.Err() == nil && w.workers < min(w.spec.Load().concurrency, int(w.queued.Load())) {
		w.workers++
		ctx := w.sending
		w.wg.Go(func() {
			for e := w.next(); e != nil; e = w.next() {
				if w.deliver(ctx, e) {
					w.release(e)
				} else {
					w.putBack(e)
				}
			}
		})
	}
}

// next dequeues the oldest event. It returns nil if the calling worker should exit.
func (w *webhook) next() *event {
	w.mu.Lock()
	defer w.mu.Unlock()
	if len(w.waiting) == 0 || w.suspended || w.workers > w.spec.Load().concurrency {
		w.workers--
		return nil
	}
	e := w.waiting[0]
	w.waiting[0] = nil
	w.waiting = w.waiting[1:]
	return e
}

// mustYield reports whether the worker of e must put it back: for a handover, or because another router has handed over an
// older event.
func (w *webhook) mustYield(e *event) bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.suspended || len(w.waiting) > 0 && w.waiting[0].at.Before(e.at)
}

// putBack returns dequeued events to the queue, or drops them if the webhook is closed.
func (w *webhook) putBack(events ...*event) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.ctx.Err() != nil {
		w.release(events...)
		return
	}
	w.waiting = inOrder(events, w.waiting)
}

// inOrder merges two sorted lists of events. Of two events with the same time, the one in first comes first.
func inOrder(first, second []*event) []*event {
	all := slices.Concat(first, second)
	slices.SortStableFunc(all, func(a, b *event) int { return a.at.Compare(b.at) })
	return all
}

// adopt queues the first events of another router that fit, and returns their number.
func (w *webhook) adopt(events []*event) (taken int) {
	w.mu.Lock()
	for taken < len(events) && w.reserve(&events[taken].message) {
		taken++
	}
	if taken > 0 {
		w.waiting = inOrder(w.waiting, events[:taken])
	}
	w.mu.Unlock()
	if taken > 0 {
		w.wake()
	}
	return taken
}

// suspend stops the workers, and dequeues all undelivered events. It aborts the open requests when patience ends. The caller
// must release each event, or pass it to resume.
func (w *webhook) suspend(patience context.Context) []*event {
	w.mu.Lock()
	w.suspended = true
	abort := w.abortRequests
	w.mu.Unlock()
	w.wake()
	stop := context.AfterFunc(patience, abort)
	defer stop()
	await(context.WithoutCancel(patience), w.hasNoWorkers)
	abort()
	w.mu.Lock()
	defer w.mu.Unlock()
	events := w.waiting
	w.waiting = nil
	return events
}

func (w *webhook) hasNoWorkers() bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.workers == 0
}

// resume continues after suspend, with the given events.
func (w *webhook) resume(events []*event) {
	w.putBack(events...)
	w.mu.Lock()
	defer w.mu.Unlock()
	w.suspended = false
	w.sending, w.abortRequests = context.WithCancel(w.ctx)
	w.startWorkers()
}

// update replaces the webhook's settings. If they have changed, failed requests are retried at once.
func (w *webhook) update(spec *webhookSpec) {
	if !reflect.DeepEqual(w.spec.Swap(spec), spec) {
		w.gone.Store(nil)
		w.wake()
	}
}

func (w *webhook) drain() {
	w.draining.Store(true)
	w.wake()
}

func (w *webhook) wake() {
	w.mu.Lock()
	defer w.mu.Unlock()
	close(w.changed)
	w.changed = make(chan struct{})
	w.startWorkers()
}

// current returns the webhook's settings, and a channel that is closed when they change, or when a drain or a
// handover begins.
func (w *webhook) current() (*webhookSpec, <-chan struct{}) {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.spec.Load(), w.changed
}

// close drops the queue and waits for the workers.
func (w *webhook) close() {
	w.mu.Lock()
	lost := w.queued.Load()
	w.cancel()
	w.release(w.waiting...)
	w.waiting = nil
	w.mu.Unlock()
	w.wg.Wait()
	if lost > 0 {
		w.log.Warn("webhook stopped with undelivered events", "events", lost)
	}
}
