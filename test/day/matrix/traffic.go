package matrix

import (
	"context"
	"fmt"
	"math/rand/v2"
	"time"
)

const (
	// shortEvery is the mean time between two short calls.
	shortEvery = 400 * time.Millisecond
	// shortTimeout is the timeout for which longcalls.MaxSafePause leaves room. A longer call gets twice its duration as its timeout.
	shortTimeout = 10 * time.Second
)

// startTraffic begins the short calls and the long work, which go on until ctx ends.
func (t *trial) startTraffic(ctx context.Context) {
	t.repeat(ctx, traffic{procedure: short, every: shortEvery})
	long := t.traffic()
	switch {
	case long.hung:
	case long.procedure == watch:
		t.calling.Go(func() { t.keepWatching(ctx) })
	case long.every == 0:
		t.call(long.procedure, 0, long.longest)
	default:
		t.repeat(ctx, long)
	}
}

// repeat begins calls at random intervals, whether or not the earlier ones have ended.
func (t *trial) repeat(ctx context.Context, calls traffic) {
	random := rand.New(rand.NewPCG(t.random.Uint64(), 0))
	t.calling.Go(func() {
		for n := 0; ; n++ {
			t.call(calls.procedure, n, between(random, calls.shortest, calls.longest))
			if !sleep(ctx, between(random, calls.every/2, calls.every*3/2)) {
				return
			}
		}
	})
}

// keepWatching opens an endless stream, and another one whenever the last has ended.
func (t *trial) keepWatching(ctx context.Context) {
	for n := 0; ctx.Err() == nil; n++ {
		id := t.call(watch, n, forever)
		poll(ctx, forever, func() bool {
			return t.journal.has(func(o operation) bool { return o.Kind == kindCall && o.ID == id && !o.open() })
		})
	}
}

// call has the caller begin a call, and returns its ID.
func (t *trial) call(procedure string, n int, duration time.Duration) string {
	timeout := shortTimeout
	if duration >= timeout {
		timeout = 2 * duration
	}
	id := fmt.Sprintf("%s-%d", procedure, n)
	// The error can be ignored, because run reports a caller that has ended.
	_ = t.caller.send(callRequest{
		ID: id, URI: t.uri(procedure), Stream: procedure == stream || procedure == watch, Seconds: duration.Seconds(), Timeout: timeout.Seconds(),
	})
	return id
}
