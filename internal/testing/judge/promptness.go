package judge

import "time"

// Late reports whether an effect came more than Slack after its cause. Time in which the sessions may have been delayed
// does not count. An effect that has not happened counts until now.
func (j *Judge) Late(cause, effect, now time.Duration, sessions ...*Session) bool {
	for ; cause+j.Slack < min(effect, now); cause += j.Slack {
		if !j.delayed(Span{From: cause, To: cause + j.Slack}, sessions...) {
			return true
		}
	}
	return false
}

// CheckPrompt checks that nothing held up the answer of a callee, a CANCEL or a timeout.
func (j *Judge) CheckPrompt(c *Call, now time.Duration) {
	if n := len(c.Invocations); n > 0 {
		last := c.Invocations[n-1]
		if last.Answer != "" && last.Answer == c.Outcome && j.Late(last.Life.To, c.Ended(), now, c.Caller) {
			j.failf("P5", "slow answer", "the answer was held up: %v", c)
		}
	}
	if applies(j.Throttled, c) {
		return
	}
	if c.CancelMode != "" && j.Late(c.CanceledAt, c.Ended(), now, c.parties()...) {
		j.failf("P5", "slow cancel", "the cancellation was held up: %v", c)
	}
	// The timeout of a progressive call begins anew with each result.
	if c.Timeout == 0 || c.Streams || c.Pieces > 0 || j.delayed(Around(c.Life.From, 0), c.Caller) {
		return
	}
	if j.Late(c.Life.From+c.Timeout, c.Ended(), now, c.Caller) {
		j.failf("P5", "slow timeout", "the timeout was held up: %v", c)
	}
}

// parties returns the caller of a call and the callees of its procedure.
func (c *Call) parties() []*Session {
	sessions := []*Session{c.Caller}
	for _, r := range c.Procedure.Registrations {
		sessions = append(sessions, r.Callee)
	}
	return sessions
}

// CheckInterrupted checks that a callee does not go on with a call whose caller has canceled, left or timed out.
func (j *Judge) CheckInterrupted(inv *Invocation, now time.Duration) {
	c := inv.Call
	if c.CancelMode != "skip" && j.Late(c.Ended(), inv.Life.To, now, inv.Registration.Callee) {
		j.failf("P5", "no interrupt", "the callee got no INTERRUPT: %v", c)
	}
}
