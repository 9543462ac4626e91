package cluster

import (
	"context"
	"sync"
)

// maxIdleCapacity is the largest capacity that an empty queue keeps.
const maxIdleCapacity = 4096

// queue passes values to one goroutine, in order and without blocking the senders.
type queue[T any] struct {
	mu      sync.Mutex
	waiting []T
	wake    chan struct{} // contains a token if values are waiting
}

func newQueue[T any]() queue[T] { return queue[T]{wake: make(chan struct{}, 1)} }

func (q *queue[T]) add(values ...T) {
	if len(values) == 0 {
		return
	}
	q.mu.Lock()
	q.waiting = append(q.waiting, values...)
	q.mu.Unlock()
	q.signal()
}

func (q *queue[T]) signal() {
	select {
	case q.wake <- struct{}{}:
	default:
	}
}

// serve calls f with each batch of queued values, until ctx ends. f must not keep the slice.
func (q *queue[T]) serve(ctx context.Context, f func([]T)) {
	for {
		select {
		case <-ctx.Done():
			return
		case <-q.wake:
		}
		q.mu.Lock()
		values := q.waiting
		q.waiting = nil
		q.mu.Unlock()
		f(values)
		if cap(values) > maxIdleCapacity {
			continue
		}
		clear(values)
		q.mu.Lock()
		if q.waiting == nil {
			q.waiting = values[:0]
		}
		q.mu.Unlock()
	}
}
