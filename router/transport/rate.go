package transport

import (
	"math"
	"time"
)

// rateLimiter is the token bucket of a connection's messages. It belongs to the reading goroutine.
// It reads the clock only when the bucket is empty, so that a connection below its rate costs one
// decrement a message.
type rateLimiter struct {
	rate, burst int
	tokens      int
	refilledAt  time.Time
	paused      bool // true if the last message found the token bucket empty

	policy   RatePolicy // nil while no session is open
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
func (l *rateLimiter) take(now func() time.Time) (wait time.Duration) {
	if l.tokens > 0 {
		l.tokens--
		return 0
	}
	t := now()
	second := float64(time.Second)
	// Compute in floating point, because integers would overflow after a connection was idle for days.
	earned := float64(t.Sub(l.refilledAt)) * float64(l.rate) / second
	if earned < 1 {
		l.paused = true
		return max(time.Duration((1-earned)*second/float64(l.rate)), minPause)
	}
	most := float64(l.burst)
	if l.paused { // allow more than a small burst, or the tokens earned during the pause would be lost, especially with a late timer
		most = max(most, 1+2*minPause.Seconds()*float64(l.rate))
	}
	whole, fraction := math.Modf(min(earned, most))
	l.paused = false
	l.refilledAt = t.Add(-time.Duration(fraction * second / float64(l.rate)))
	l.tokens = int(whole)
	l.tokens--
	return 0
}

// warn notifies the session's RatePolicy that reading is paused by the message rate limit, unless the policy has warned
// within rateWarningInterval.
func (l *rateLimiter) warn() {
	if l.policy != nil && time.Since(l.warnedAt) >= rateWarningInterval && l.policy.WarnOfRate() {
		l.warnedAt = time.Now()
	}
}

// RatePolicy adjusts the rate limit of a session. Its methods are called by the goroutine that reads the connection.
type RatePolicy interface {
	// RateExempt reports whether the session has no rate limit. It is called once.
	RateExempt() bool
	// WarnOfRate is called when the rate limit pauses the session, and reports whether it has logged a warning. After a
	// warning it is not called again for a while.
	WarnOfRate() bool
}

// SetRatePolicy implements Conn.
func (cn *conn) SetRatePolicy(policy RatePolicy) {
	if limiter := cn.in.limiter; limiter != nil {
		limiter.policy = policy
		limiter.exempt = policy != nil && policy.RateExempt()
	}
}

// awaitRate blocks the reading goroutine while the peer exceeds its message rate. It returns early
// when the connection ends.
func (cn *conn) awaitRate() {
	paused := false
	for cn.in.limiter != nil && !cn.in.limiter.exempt {
		wait := cn.in.limiter.take(time.Now)
		if wait == 0 {
			return
		}
		if !paused {
			paused = true
			cn.via.BeforeWait()
			cn.stats.Pauses.Add(1)
			cn.in.limiter.warn()
		}
		timer := time.NewTimer(wait)
		select {
		case <-timer.C:
		case <-cn.done:
			timer.Stop()
			return
		}
	}
}
