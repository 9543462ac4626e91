package calleepods

import (
	"slices"
	"time"

	"golang.org/x/time/rate"
)

// Looking up a callee's pod in the API server is rate-limited, because any client that may register can cause a lookup. For
// a callee outside of Kubernetes, the lookup never succeeds and is retried forever. Retries therefore have their own lower
// limit, so that they cannot starve the lookups of new pods.
const (
	// The rates are in requests per second. Each limiter's burst is its rate times burstSeconds.
	operatorRate  = 50
	namespaceRate = 10
	repeatRate    = 2
	burstSeconds  = 5

	// throttledRetry is the delay before a rate-limited pod lookup is tried again.
	throttledRetry = time.Second
)

func newLimiter(perSecond int) *rate.Limiter {
	return rate.NewLimiter(rate.Limit(perSecond), perSecond*burstSeconds)
}

// limiters are the rate limiters that apply to one pod lookup.
type limiters []*rate.Limiter

func (r *Reconciler) limitersFor(state *namespaceState, l *lookup) limiters {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.requests == nil {
		r.requests = newLimiter(operatorRate)
	}
	if state.requests == nil {
		state.requests = newLimiter(namespaceRate)
		state.retries = newLimiter(repeatRate)
	}
	if l.due.IsZero() {
		return limiters{r.requests, state.requests}
	}
	return limiters{r.requests, state.requests, state.retries}
}

func (all limiters) allow(now time.Time) bool {
	return !slices.ContainsFunc(all, func(l *rate.Limiter) bool { return l.TokensAt(now) < 1 })
}

// charge takes one token for each API request from every limiter. A limiter's balance may become negative.
func (all limiters) charge(now time.Time, requests int) {
	for _, l := range all {
		l.ReserveN(now, requests)
	}
}
