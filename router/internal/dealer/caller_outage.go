package dealer

import (
	"math/rand/v2"
	"time"

	"github.com/wamp-operator/wamp-operator/router/internal/cluster/calls"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// An HTTP service that restarts breaks an open request, and declines the next requests. Clients retry a declined call only
// if it is marked as not executed. The broken call may have run, so it cannot have that mark, and clients do not know that
// its procedure is idempotent. So the caller's router retries the call, for as long as the client would. Clients that never
// retry get their error at once.

const (
	// outageDetail is a key in the details of an error answer. It means that an HTTP service, acting as the callee, has
	// declined the call after an earlier attempt that may have run.
	outageDetail = "_outage"
	// outageRetryTime is how long a call without a timeout is retried while its HTTP service is down. Clients retry for the
	// same time.
	outageRetryTime = 10 * time.Second
	// outagePause is the longest pause between two attempts to send a call to an unavailable HTTP service.
	outagePause = 500 * time.Millisecond
)

// lostInOutage returns the answer for a call that may have run before its callee became unavailable.
func lostInOutage() *calls.Answer {
	a := failure(wamp.ErrCanceled, "the callee became unavailable, and the call may have run")
	a.Lost = true
	a.Details = wamp.MustDict(wamp.CBOR, map[string]any{outageDetail: true})
	return a
}

// takeOutageDetail reports whether the answer for a lost call is marked as caused by the outage of an HTTP service, and removes
// that mark (outageDetail).
func takeOutageDetail(a *calls.Answer) bool {
	_, found := a.Details.Get(outageDetail)
	if found {
		a.Details = wamp.Dict{}
	}
	return found
}

// retryInOutage schedules another attempt for a call that was lost in the outage of an HTTP service, and that every callee
// has since declined. It returns false if the call is not retried.
func (c *call) retryInOutage() bool {
	s := c.copy.Swap(nil)
	if s == nil {
		return false
	}
	if s.outageSince.IsZero() || !c.deliverable() || !c.callerRetries() || c.retryTimeLeft(s) <= outagePause {
		c.storeCopy(s) // no retry: keep the call's stored copy, which is freed when the call ends
		return false
	}
	c.sendCopy(c.client.dealer, s, outagePause/2+rand.N(outagePause/2))
	return true
}

// callerRetries reports whether the caller's client library would retry the call if a router refused it. This project's
// client libraries announce that feature, and set a transaction hash on each call that they would retry. The Go client
// marks its other calls with a hash by the option no_retry.
func (c *call) callerRetries() bool { return c.asksForRetry && c.client.session.RepeatsCalls() }

// retryTimeLeft returns how much longer the call is retried while the HTTP service that serves it is down.
func (c *call) retryTimeLeft(s *callCopy) time.Duration {
	left := outageRetryTime - time.Since(s.outageSince)
	switch {
	case c.extras == nil || c.extras.timeoutMillis == 0:
		return left
	case c.extras.hasOwnTimeout:
		return millis(c.TimeoutLeft())
	}
	return min(left, millis(c.TimeoutLeft()))
}
