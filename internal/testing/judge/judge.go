package judge

import (
	"fmt"
	"time"
)

// Judge checks the calls of one run.
type Judge struct {
	Exceptions
	// Report receives each broken rule.
	Report func(Violation)
	// Slack is the time allowed for a step that waits only for the network. The promptness rules use it.
	Slack time.Duration
	// Transit is how far the time at which a client sees an event may be from the time at which routers act on it.
	Transit time.Duration
	// Drift is the fraction by which the clock of a router may be fast.
	Drift float64
}

// Violation is a broken rule.
type Violation struct {
	// Promise is the heading in docs/guarantees.md, such as "P5". Rule is a short name of the rule.
	Promise string
	Rule    string
	Text    string
}

func (v Violation) Error() string { return fmt.Sprintf("%s (%s): %s", v.Promise, v.Rule, v.Text) }

func (j *Judge) failf(promise, rule, format string, args ...any) {
	j.Report(Violation{Promise: promise, Rule: rule, Text: fmt.Sprintf(format, args...)})
}

// Invoked records that a callee has received the first INVOCATION of a call. A test must report invocations in the
// order in which each callee receives them.
func (j *Judge) Invoked(c *Call, r *Registration, now time.Duration) *Invocation {
	inv := &Invocation{Call: c, Registration: r, Life: Since(now), earlier: c.Invocations}
	c.Invocations = append(c.Invocations, inv)
	r.open++
	inv.noteOrder()
	inv.noteKey()
	switch {
	case c.Addressee != nil && (r.Callee != c.Addressee || len(inv.earlier) > 0):
		j.failf("P5", "addressed", "an addressed call was delivered to another callee, or again: %v", c)
	case r.Unregistered:
		j.failf("P1", "unregistered", "a callee got an invocation after UNREGISTERED: %v", c)
	case r.Callee.Ended != 0:
		j.failf("P4", "closed", "a callee got an invocation after its session had ended: %v", c)
	case r.Concurrency > 0 && r.open > r.Concurrency:
		j.failf("P5", "concurrency", "a callee with a concurrency of %d has %d invocations: %v", r.Concurrency, r.open, c)
	}
	return inv
}

// Piece records that a callee has received a piece of a progressive call. Pieces are numbered from 0, and more is
// INVOCATION.Details.progress.
func (j *Judge) Piece(inv *Invocation, number int, more bool) {
	if number != inv.pieces || more != (number < inv.Call.Pieces) {
		j.failf("P7", "pieces", "piece %d (progress: %v) arrived in place of piece %d: %v", number, more, inv.pieces, inv.Call)
	}
	inv.pieces++
}

// Result records a RESULT at the caller. Callees number the results of an invocation from 0, the final one included. After the final
// result, the test must also call Answered.
func (j *Judge) Result(c *Call, number int, progressive bool) {
	switch {
	case c.Outcome != "":
		j.failf("P5", "answers", "a result arrived after the answer: %v", c)
	case number != c.Results && c.CancelMode == "":
		j.failf("P7", "result", "result %d arrived in place of result %d: %v", number, c.Results, c)
	}
	if progressive {
		c.Results++
	}
}

// Answered records the final RESULT or the ERROR of a call.
func (j *Judge) Answered(c *Call, outcome string, now time.Duration) {
	if c.Outcome != "" {
		j.failf("P5", "answers", "a second answer arrived, %s: %v", outcome, c)
		return
	}
	c.Outcome = outcome
	c.Life.To = now
}

// CheckCall applies every rule to a call and its deliveries. now is the end of the run.
func (j *Judge) CheckCall(c *Call, now time.Duration) {
	j.CheckOutcome(c)
	j.CheckPrompt(c, now)
	for _, inv := range c.Invocations {
		j.CheckDelivery(inv)
		j.CheckInterrupted(inv, now)
	}
}

// CheckDelivery applies the rules that are decided when a callee gets a call.
func (j *Judge) CheckDelivery(inv *Invocation) {
	j.CheckOnce(inv)
	j.CheckOrder(inv)
	j.CheckPolicy(inv)
	j.CheckKey(inv)
	j.CheckFrozen(inv)
}
