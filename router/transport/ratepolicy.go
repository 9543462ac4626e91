package transport

// RatePolicy is an optional interface of a session.Handler that adjusts the session's rate limit. Its methods are called by
// the goroutine that reads the connection.
type RatePolicy interface {
	// RateExempt reports whether the session has no rate limit. It is called once.
	RateExempt() bool
	// WarnOfRate is called when the rate limit pauses the session, and reports whether it has logged a warning. After a
	// warning it is not called again for a while.
	WarnOfRate() bool
}

// RateLimiter is an optional interface of a session.Conn that limits the rate of incoming messages.
type RateLimiter interface {
	// SetRatePolicy applies a policy until the session ends. Only the goroutine that reads the connection may call it.
	SetRatePolicy(RatePolicy)
}
