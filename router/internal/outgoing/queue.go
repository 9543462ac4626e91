package outgoing

import (
	"context"
	"log/slog"
	"reflect"
	"sync"
	"sync/atomic"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/budget"
	"github.com/wamp-operator/wamp-operator/internal/loglimit"
	"github.com/wamp-operator/wamp-operator/internal/pattern"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster"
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
	waiting []*event
	workers int
	changed chan struct{} // closed and replaced to wake the workers that wait to retry a request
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
	return w
}

// offer queues an event if its topic matches and there is room. It never blocks.
func (w *webhook) offer(e *cluster.Event) {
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
	if w.queued.Load() >= int64(spec.queueLength) || w.memory.Take(m.size()) != nil {
		w.overflowed.Add(1) // a worker logs the overflow, since logging can block
		return
	}
	w.queued.Add(1)
	w.waiting = append(w.waiting, &event{m.clone(), e.Publication, time.Now()})
	w.startWorkers()
}

// startWorkers starts a goroutine for each queued event, up to the webhook's concurrency limit. Called with mu held.
func (w *webhook) startWorkers() {
	for w.workers < min(w.spec.Load().concurrency, int(w.queued.Load())) {
		w.workers++
		w.wg.Go(func() {
			for e := w.next(); e != nil; e = w.next() {
				w.deliver(e)
				w.memory.Give(e.size())
				w.queued.Add(-1)
			}
		})
	}
}

// next dequeues the oldest event. It returns nil if the calling worker should exit.
func (w *webhook) next() *event {
	w.mu.Lock()
	defer w.mu.Unlock()
	if len(w.waiting) == 0 || w.workers > w.spec.Load().concurrency {
		w.workers--
		return nil
	}
	e := w.waiting[0]
	w.waiting[0] = nil
	w.waiting = w.waiting[1:]
	return e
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

// current returns the webhook's settings, and a channel that is closed when they change or a drain begins.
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
	w.mu.Unlock()
	w.wg.Wait()
	if lost > 0 {
		w.log.Warn("webhook stopped with undelivered events", "events", lost)
	}
}
