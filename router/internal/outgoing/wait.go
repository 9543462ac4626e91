package outgoing

import (
	"context"
	"net/http"
	"strconv"
	"time"

	"github.com/cenkalti/backoff/v7"
)

const (
	initialBackoff = 100 * time.Millisecond
	// drainPollInterval is how often a drain checks for remaining work.
	drainPollInterval = 5 * time.Millisecond
)

// newBackoff returns an exponential backoff that doubles up to the given maximum, with 25 % jitter.
func newBackoff(longest time.Duration) *backoff.ExponentialBackOff {
	return &backoff.ExponentialBackOff{InitialInterval: initialBackoff, RandomizationFactor: 0.25, Multiplier: 2, MaxInterval: longest}
}

// retryAfter returns the delay that the header Retry-After in h asks for, or 0.
func retryAfter(h http.Header) time.Duration {
	value := h.Get("Retry-After")
	if seconds, err := strconv.ParseUint(value, 10, 32); err == nil {
		return time.Duration(seconds) * time.Second
	}
	if at, err := http.ParseTime(value); err == nil {
		return max(0, time.Until(at))
	}
	return 0
}

// pause waits for d, or until wake is closed. It returns false when ctx has ended.
func pause(ctx context.Context, d time.Duration, wake <-chan struct{}) bool {
	select {
	case <-ctx.Done():
	case <-wake:
	case <-time.After(d):
	}
	return ctx.Err() == nil
}

// await waits until done returns true or ctx ends.
func await(ctx context.Context, done func() bool) {
	for ctx.Err() == nil && !done() {
		pause(ctx, drainPollInterval, nil)
	}
}
