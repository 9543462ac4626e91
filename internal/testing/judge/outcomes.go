package judge

import (
	"slices"
	"time"
)

// resendWait is how long a lost call of an idempotent procedure waits for another callee.
const resendWait = 10 * time.Second

// CheckOutcome checks that a call was answered, and that its answer has a cause.
func (j *Judge) CheckOutcome(c *Call) {
	switch {
	case c.Outcome == "":
		if !applies(j.CallerLost, c) {
			j.failf("P5", "unanswered", "the call has no answer: %v", c)
		}
	case c.wasAnswered(c.Outcome):
	case c.Outcome == NoSuchProcedure && c.Addressee == nil:
		j.CheckProcedureFound(c)
	case !j.hasCause(c):
		j.failf(promiseAgainst(c.Outcome), c.Outcome, "the answer has no cause: %v", c)
	}
}

// promiseAgainst returns the promise that an outcome breaks if it has no cause.
func promiseAgainst(outcome string) string {
	switch outcome {
	case Unavailable:
		return "P6"
	case NoAvailableCallee:
		return "P4"
	}
	return "P5"
}

// hasCause reports whether a router had a reason to answer a call with its error.
func (j *Judge) hasCause(c *Call) bool {
	switch c.Outcome {
	case TimedOut:
		return c.Timeout > 0 && c.Life.To-c.Life.From >= c.Timeout
	case Canceled:
		return c.CancelMode != "" || applies(j.CallLost, c) && !j.mustResend(c)
	case Unavailable:
		// After CANCEL with mode kill, the caller gets the answer of a callee that declines.
		return applies(j.Refused, c) || c.CancelMode == "kill" && c.WasDeclined()
	case NoAvailableCallee:
		return j.declinedByAll(c) || j.lackedAddressee(c) || applies(j.NoRoute, c)
	}
	return false
}

// lackedAddressee reports whether the target of an addressed call has declined it, or was unregistered or unreachable at some time during
// the call.
func (j *Judge) lackedAddressee(c *Call) bool {
	if c.Addressee == nil {
		return false
	}
	return c.WasDeclined() || !slices.ContainsFunc(c.Procedure.Registrations, func(r *Registration) bool {
		return r.Callee == c.Addressee && j.reaches(c, r, c.Life.Widen(j.Transit))
	})
}

// mustResend reports whether a call that was lost had to go to another callee.
func (j *Judge) mustResend(c *Call) bool {
	if !c.Procedure.Idempotent || c.Addressee != nil || c.Pieces > 0 || c.Results > 0 {
		return false
	}
	return !applies(j.GivenUp, c) && !j.declinedByAll(c) && !j.lackedCallee(c, resendWait)
}

// declinedByAll reports whether each callee that could get a call at its end has declined it.
func (j *Judge) declinedByAll(c *Call) bool {
	if !c.WasDeclined() {
		return false
	}
	end := Around(c.Life.To, j.Slack)
	if c.Procedure.Failover || j.delayed(end, c.Caller) {
		return true
	}
	return !slices.ContainsFunc(c.Procedure.Registrations, func(r *Registration) bool {
		hadIt := slices.ContainsFunc(c.Invocations, func(inv *Invocation) bool { return inv.Registration == r })
		return !hadIt && j.reaches(c, r, end)
	})
}

// CheckProcedureFound checks that a call ends in wamp.error.no_such_procedure only after its procedure has had no callee for the whole
// declared hold time.
func (j *Judge) CheckProcedureFound(c *Call) {
	switch {
	case c.Outcome != NoSuchProcedure:
	case j.hadCallee(c, c.Life.Widen(j.Transit)):
		j.failf("P1", NoSuchProcedure, "a callee was registered all the time: %v", c)
	case !j.lackedCallee(c, c.Procedure.Hold):
		j.failf("P1", NoSuchProcedure, "the procedure was not without a callee for its hold of %v: %v", c.Procedure.Hold, c)
	}
}

// hadCallee reports whether one callee could take a call during all of a span.
func (j *Judge) hadCallee(c *Call, during Span) bool {
	return slices.ContainsFunc(c.Procedure.Registrations, func(r *Registration) bool { return j.reaches(c, r, during) })
}

// lackedCallee reports whether a call may have had no reachable callee for longer than d in total.
func (j *Judge) lackedCallee(c *Call, d time.Duration) bool {
	const step = 10 * time.Millisecond
	left := d - time.Duration(float64(d)*j.Drift)
	for t := c.Life.From; t < c.Life.To+step && left >= 0; t += step {
		if !j.hadCallee(c, Around(t, max(step, j.Transit))) {
			left -= step
		}
	}
	return left < 0
}

// CheckOnce checks that a call is delivered again only after its callee declined it, or was lost and the procedure is
// idempotent.
func (j *Judge) CheckOnce(inv *Invocation) {
	if len(inv.earlier) == 0 {
		return
	}
	previous := inv.earlier[len(inv.earlier)-1]
	resent := inv.Call.Procedure.Idempotent && applies(j.InvocationLost, previous)
	if previous.Answer != Declined && !resent {
		j.failf("P5", "twice", "the call was delivered again: %v", inv.Call)
	}
}
