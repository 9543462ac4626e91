package view

import (
	"fmt"
	"slices"
	"strings"
)

const (
	// leastCalls is how many calls must be affected, so that a single failure is no problem.
	leastCalls = 5
	// failingShare and lateShare are the shares of the calls that may fail, and may exceed latencyTarget.
	failingShare = 0.05
	lateShare    = 0.01
)

// CallCounts counts the recent calls of a procedure, by how they ended.
type CallCounts struct {
	// Routers are those whose callers made the calls.
	Routers []string `json:"routers"`
	All     uint64   `json:"all"`
	// Errors were answered with ERROR by the callee, and Lost ended with the callee or its router.
	Errors   uint64 `json:"errors,omitempty"`
	Timeouts uint64 `json:"timeouts,omitempty"`
	Lost     uint64 `json:"lost,omitempty"`
	// Unserved found no callee, or none that accepted them.
	Unserved uint64 `json:"unserved,omitempty"`
	// Late took longer than latencyTarget.
	Late uint64 `json:"late,omitempty"`
}

func (c *CallCounts) failed() uint64 { return c.Errors + c.Timeouts + c.Lost }

func (c *CallCounts) plus(other *CallCounts) *CallCounts {
	return &CallCounts{
		Routers:  slices.Concat(c.Routers, other.Routers),
		All:      c.All + other.All,
		Errors:   c.Errors + other.Errors,
		Timeouts: c.Timeouts + other.Timeouts,
		Lost:     c.Lost + other.Lost,
		Unserved: c.Unserved + other.Unserved,
		Late:     c.Late + other.Late,
	}
}

// JudgeCalls returns the problems that the recent calls of a procedure show.
func JudgeCalls(subject Subject, recent *CallCounts) []Problem {
	exceeds := func(n uint64, share float64) bool { return n >= leastCalls && float64(n) > share*float64(recent.All) }
	var found []Problem
	if exceeds(recent.Unserved, 0) {
		found = append(found, callProblem(CallsUnserved, subject, recent))
	}
	if exceeds(recent.failed(), failingShare) {
		found = append(found, callProblem(CallsFail, subject, recent))
	}
	if exceeds(recent.Late, lateShare) {
		found = append(found, callProblem(CallsSlow, subject, recent))
	}
	return found
}

func callProblem(reason Reason, subject Subject, c *CallCounts) Problem {
	p := Problem{Reason: reason, Subject: subject, Calls: c}
	of := fmt.Sprintf("of the last %d calls at %s", c.All, some(c.Routers))
	switch reason {
	case CallsUnserved:
		p.Summary = "calls find no callee"
		p.Text = fmt.Sprintf("%d %s found no callee that accepted them. Start or add callees; with hold, calls wait for a callee that restarts.", c.Unserved, of)
	case CallsSlow:
		p.Summary = "calls are slow"
		p.Text = fmt.Sprintf("%d %s took longer than latencyTarget. Compare the callees, and check whether calls wait for them.", c.Late, of)
	default:
		p.Summary = "calls fail"
		p.Text = fmt.Sprintf("%d %s failed: %s.", c.failed(), of, c.causes())
		if c.Timeouts > 0 {
			p.Text += " The routers' logs name the instance that had a call when it timed out."
		}
	}
	return p
}

// causes lists how the calls failed.
func (c *CallCounts) causes() string {
	var causes []string
	add := func(n uint64, how string) {
		if n > 0 {
			causes = append(causes, fmt.Sprintf("%d %s", n, how))
		}
	}
	add(c.Timeouts, "timed out")
	add(c.Errors, "got an error from the callee")
	add(c.Lost, "ended with the callee or its router")
	return strings.Join(causes, ", ")
}
