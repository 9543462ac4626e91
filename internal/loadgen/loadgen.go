// Package loadgen generates calls, at a fixed concurrency or a fixed rate, and records their latencies and failures. `wamp
// bench` and the benchmarks use it.
package loadgen

import (
	"context"
	"errors"
	"maps"
	"sync"
	"sync/atomic"
	"time"

	"github.com/wamp-operator/wamp-operator/router/client"
)

const (
	// failureBackoff is how long a worker waits after a failed call, to avoid a tight loop.
	failureBackoff = 10 * time.Millisecond
	// stopTimeout is how long Stop waits for open calls.
	stopTimeout = 10 * time.Second
)

// Generator runs workers, each of which makes one call after another, and records the results. The zero value is ready to
// use.
type Generator struct {
	stopped atomic.Bool
	workers sync.WaitGroup
	open    atomic.Int64 // unanswered calls of CallAtRate
	buckets [64 << subBucketBits]atomic.Uint64

	mu       sync.Mutex
	failures map[string]uint64
}

// Repeat starts a goroutine that runs call in a loop until Stop.
func (g *Generator) Repeat(call func() error) {
	g.workers.Go(func() {
		for !g.stopped.Load() {
			if sent := time.Now(); !g.record(sent, call()) {
				time.Sleep(failureBackoff)
			}
		}
	})
}

// Call calls procedure repeatedly until Stop. It sends each call from the previous call's callback, which is cheaper than
// Repeat. If check is not nil, it can fail a call by returning an error.
func (g *Generator) Call(c *client.Client, check func(*client.Result) error, procedure string, args ...any) {
	var sent time.Time
	var answered func(*client.Result, error)
	next := func() {
		if g.stopped.Load() {
			g.workers.Done()
			return
		}
		sent = time.Now()
		c.Go(context.Background(), answered, procedure, args...)
	}
	answered = func(result *client.Result, err error) {
		if err == nil && check != nil {
			err = check(result)
		}
		if g.record(sent, err) {
			next()
		} else {
			time.AfterFunc(failureBackoff, next)
		}
	}
	g.workers.Add(1)
	go next()
}

// record counts a call and reports whether it succeeded.
func (g *Generator) record(sent time.Time, err error) bool {
	if err == nil {
		g.buckets[bucket(time.Since(sent))].Add(1)
		return true
	}
	reason := err.Error()
	if e, ok := errors.AsType[*client.Error](err); ok {
		reason = e.URI
	}
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.failures == nil {
		g.failures = map[string]uint64{}
	}
	g.failures[reason]++
	return false
}

// Latencies returns the latencies of all successful calls so far.
func (g *Generator) Latencies() *Histogram {
	h := new(Histogram)
	for i := range g.buckets {
		h.buckets[i] = g.buckets[i].Load()
		h.Count += h.buckets[i]
	}
	return h
}

// Failures returns the number of failed calls so far, by error URI or text.
func (g *Generator) Failures() map[string]uint64 {
	g.mu.Lock()
	defer g.mu.Unlock()
	return maps.Clone(g.failures)
}

// Stop stops making calls and waits up to stopTimeout for the open ones. After a timeout it records a failure for each open
// call of CallAtRate, and at least one.
func (g *Generator) Stop() {
	g.stopped.Store(true)
	ended := make(chan struct{})
	go func() {
		g.workers.Wait()
		close(ended)
	}()
	select {
	case <-ended:
	case <-time.After(stopTimeout):
		for range max(1, g.open.Load()) {
			g.record(time.Time{}, errors.New("no answer came"))
		}
	}
}
