package transport

import (
	"math"
	"time"

	"github.com/wamp-operator/wamp-operator/router/internal/base/contract"
)

// rateLimiter is the token bucket of a connection's messages. It belongs to the reading goroutine.
// It reads the clock only when the bucket is empty, so that a connection below its rate costs one
// decrement a message.
type rateLimiter struct {
	rate, burst int
	tokens      int
	refilledAt  time.Time
	paused      bool // true if the last message found the token bucket empty

	policy   contract.RatePolicy // nil while no session is open
	exempt   bool
	warnedAt time.Time
}

// rateWarningInterval is the shortest time between two warnings about one connection.
const rateWarningInterval = time.Minute

// minPause is the shortest time for which the rate limit pauses a connection. A shorter sleep costs more than it saves.
const minPause = 5 * time.Millisecond

func newRateLimiter(cfg *Config) *rateLimiter {
	if cfg.MessageRate <= 0 {
		return nil
	}
	return &rateLimiter{rate: cfg.MessageRate, burst: cfg.MessageBurst, tokens: cfg.MessageBurst, refilledAt: time.Now()}
}

// take takes a token. When there is none it returns how long to wait.
func (p *rateLimiter) take(now func() time.Time) (wait time.Duration) {
	if p.tokens > 0 {
		p.tokens--
		return 0
	}
	t := now()
	second := float64(time.Second)
	// Compute in floating point, because integers would overflow after a connection was idle for days.
	earned := float64(t.Sub(p.refilledAt)) * float64(p.rate) / second
	if earned < 1 {
		p.paused = true
		return max(time.Duration((1-earned)*second/float64(p.rate)), minPause)
	}
	most := float64(p.burst)
	if p.paused { // allow more than a small burst, or the tokens earned during the pause would be lost, especially with a late timer
		most = max(most, 1+2*minPause.Seconds()*float64(p.rate))
	}
	whole, fraction := math.Modf(min(earned, most))
	p.paused = false
	p.refilledAt = t.Add(-time.Duration(fraction * second / float64(p.rate)))
	p.tokens = int(whole)
	p.tokens--
	return 0
}

// warn notifies the session's RatePolicy that reading is paused by the message rate limit, unless the policy has warned
// within rateWarningInterval.
func (p *rateLimiter) warn() {
	if p.policy != nil && time.Since(p.warnedAt) >= rateWarningInterval && p.policy.WarnOfRate() {
		p.warnedAt = time.Now()
	}
}

// SetRatePolicy implements contract.RateLimiter.
func (p *conn) SetRatePolicy(policy contract.RatePolicy) {
	if limiter := p.in.limiter; limiter != nil {
		limiter.policy = policy
		limiter.exempt = policy != nil && policy.RateExempt()
	}
}

// awaitRate blocks the reading goroutine while the peer exceeds its message rate. It returns early
// when the connection ends.
func (p *conn) awaitRate() {
	paused := false
	for p.in.limiter != nil && !p.in.limiter.exempt {
		wait := p.in.limiter.take(time.Now)
		if wait == 0 {
			return
		}
		if !paused {
			paused = true
			p.via.BeforeWait()
			p.stats.Pauses.Add(1)
			p.in.limiter.warn()
		}
		timer := time.NewTimer(wait)
		select {
		case <-timer.C:
		case <-p.done:
			timer.Stop()
			return
		}
	}
}
