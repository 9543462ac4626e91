package calleepods

import (
	"slices"
	"time"

	"golang.org/x/time/rate"
)

// Any client that may register causes a lookup, so the requests for pods have bounded rates. Callees outside of
// Kubernetes are never found. Repeated lookups therefore have a rate of their own, which leaves room for new pods.
const (
	// These are requests each second. Each limiter saves up for burstSeconds.
	operatorRate  = 50
	namespaceRate = 10
	repeatRate    = 2
	burstSeconds  = 5

	// throttledRetry is when a lookup that a rate has delayed is tried again.
	throttledRetry = time.Second
)

func newLimiter(perSecond int) *rate.Limiter {
	return rate.NewLimiter(rate.Limit(perSecond), perSecond*burstSeconds)
}

// limiters are those that one lookup counts in.
type limiters []*rate.Limiter

func (r *Reconciler) limitersFor(state *namespaceState, l *lookup) limiters {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.requests == nil {
		r.requests = newLimiter(operatorRate)
	}
	if state.requests == nil {
		state.requests = newLimiter(namespaceRate)
		state.repeats = newLimiter(repeatRate)
	}
	if l.delay == 0 {
		return limiters{r.requests, state.requests}
	}
	return limiters{r.requests, state.requests, state.repeats}
}

func (all limiters) allow(now time.Time) bool {
	return !slices.ContainsFunc(all, func(l *rate.Limiter) bool { return l.TokensAt(now) < 1 })
}

// charge counts the requests that a lookup has made. A limiter may go into debt.
func (all limiters) charge(now time.Time, requests int) {
	for _, l := range all {
		l.ReserveN(now, requests)
	}
}
