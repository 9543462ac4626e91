package client

import (
	"context"
	"errors"
	"fmt"
	"time"
)

// A call sends the deadline of its context as its timeout. The router then ends the call itself, records where it has spent its
// time, and reports whether a callee has received it. That report arrives one round trip after the deadline.

// maxDeadlineGrace bounds how long a call waits beyond the deadline of its context for the router's report.
const maxDeadlineGrace = 100 * time.Millisecond

var errDeadlineNotExecuted = fmt.Errorf("%w: %w", ErrNotExecuted, context.DeadlineExceeded)

// timeUntilDeadline returns the timeout that a call takes from ctx. It returns 0 if ctx has no deadline, if the call has a timeout
// of its own, and for the client's own calls, which have no resend policy.
func (c *outgoingContent) timeUntilDeadline(ctx context.Context) time.Duration {
	deadline, limited := ctx.Deadline()
	if !limited || c.policy == noResend || c.options["timeout"] != nil {
		return 0
	}
	return max(time.Until(deadline), time.Nanosecond)
}

// deadlineGrace returns how long a call that is sent now waits beyond the deadline of ctx.
func (s *session) deadlineGrace(ctx context.Context, body *outgoingContent) time.Duration {
	if !s.abilities.MarksTimeouts {
		return 0
	}
	return min(body.timeUntilDeadline(ctx)/4, maxDeadlineGrace)
}

// hasExpired reports whether ctx has a deadline that has passed. ctx.Err can be nil for a moment longer.
func hasExpired(ctx context.Context) bool {
	deadline, limited := ctx.Deadline()
	return limited && !time.Now().Before(deadline)
}

// afterDeadline replaces the error of a call that has outlasted the deadline of ctx with context.DeadlineExceeded. The result
// matches ErrNotExecuted if err does.
func afterDeadline(ctx context.Context, err error) error {
	switch {
	case errors.Is(err, errNotBegun) || !hasExpired(ctx):
		return err
	case errors.Is(err, ErrNotExecuted):
		return errDeadlineNotExecuted
	}
	return context.DeadlineExceeded
}
