package contract

// RatePolicy is an optional interface of a session.Handler. Its methods are called by the goroutine that reads the
// connection.
type RatePolicy interface {
	// RateExempt reports whether the session has no rate limit. It is called once.
	RateExempt() bool
	// WarnOfRate is called when the limit pauses the session. It reports whether that is worth a warning, and is then
	// not called for a while.
	WarnOfRate() bool
}

// RateLimiter is an optional interface of a session.Conn.
type RateLimiter interface {
	// SetRatePolicy applies a policy until the session ends. Only for the goroutine that reads the connection.
	SetRatePolicy(RatePolicy)
}
