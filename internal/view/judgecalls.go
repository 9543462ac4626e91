package view

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
)

const (
	// leastCalls is the minimum number of affected calls for which a problem is reported.
	leastCalls = 5
	// failingShare and lateShare are the shares of the calls that may fail, and may exceed latencyTarget.
	failingShare = 0.05
	lateShare    = 0.01
	// namedWithin is how long before the latest failure a URI must have failed to be named.
	namedWithin = 15 * time.Second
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
	// ApplicationErrors is the part of Errors with an error URI of the application. Those calls have not failed.
	ApplicationErrors uint64 `json:"applicationErrors,omitempty"`
	// GivenUp is the part of Timeouts that the callers ended themselves.
	GivenUp uint64 `json:"givenUp,omitempty"`
	// Refused could not be passed on, or their results could not.
	Refused uint64 `json:"refused,omitempty"`
	// Failing and Missing are some called URIs of the failed and of the unserved calls.
	Failing []string `json:"failing,omitempty"`
	Missing []string `json:"missing,omitempty"`
	// LastFailed and LastUnserved are when the latest of those calls ended, if that is known.
	LastFailed   time.Time `json:"lastFailed,omitzero"`
	LastUnserved time.Time `json:"lastUnserved,omitzero"`
	// Late took longer than latencyTarget.
	Late uint64 `json:"late,omitempty"`
}

func (c *CallCounts) failed() uint64 {
	return c.Errors - c.ApplicationErrors + c.Timeouts + c.Lost + c.Refused
}

func (c *CallCounts) plus(other *CallCounts) *CallCounts {
	return &CallCounts{
		Routers:  slices.Concat(c.Routers, other.Routers),
		All:      c.All + other.All,
		Errors:   c.Errors + other.Errors,
		Timeouts: c.Timeouts + other.Timeouts,
		Lost:     c.Lost + other.Lost,
		Unserved: c.Unserved + other.Unserved,
		Late:     c.Late + other.Late,

		ApplicationErrors: c.ApplicationErrors + other.ApplicationErrors,
		GivenUp:           c.GivenUp + other.GivenUp,
		Refused:           c.Refused + other.Refused,
		Failing:           someOf(c.Failing, other.Failing...),
		Missing:           someOf(c.Missing, other.Missing...),
		LastFailed:        later(c.LastFailed, other.LastFailed),
		LastUnserved:      later(c.LastUnserved, other.LastUnserved),
	}
}

// Name sets the URIs and the times from the groups of the counted calls. A group that ended long before the latest one
// is not named.
func (c *CallCounts) Name(groups []CallGroup) {
	for i := range groups {
		if groups[i].Cause == CauseNoCallee {
			c.LastUnserved = later(c.LastUnserved, groups[i].Last)
		} else {
			c.LastFailed = later(c.LastFailed, groups[i].Last)
		}
	}
	for i := range groups {
		group := &groups[i]
		switch {
		case group.Cause == CauseNoCallee && c.LastUnserved.Sub(group.Last) < namedWithin:
			c.Missing = someOf(c.Missing, group.URI)
		case group.Cause != CauseNoCallee && c.LastFailed.Sub(group.Last) < namedWithin:
			c.Failing = someOf(c.Failing, group.URI)
		}
	}
}

// someOf returns the first few of the URIs, sorted.
func someOf(uris []string, more ...string) []string {
	const most = 3
	all := slices.Compact(slices.Sorted(slices.Values(slices.Concat(uris, more))))
	return all[:min(len(all), most)]
}

func later(a, b time.Time) time.Time {
	if b.After(a) {
		return b
	}
	return a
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
		p.Text += calledURIs(subject, c.Missing)
		p.Last = c.LastUnserved
	case CallsSlow:
		p.Summary = "calls are slow"
		p.Text = fmt.Sprintf("%d %s took longer than latencyTarget. Compare the callees, and check whether calls wait for them.", c.Late, of)
	default:
		p.Summary = "calls fail"
		p.Text = fmt.Sprintf("%d %s failed: %s.", c.failed(), of, c.causes())
		p.Text += calledURIs(subject, c.Failing) + " The list of failed calls names the instances."
		p.Last = c.LastFailed
	}
	return p
}

// calledURIs returns the sentence that names what was called below a pattern, or "".
func calledURIs(subject Subject, uris []string) string {
	if len(uris) == 0 || subject.Match == v1alpha1.MatchExact {
		return ""
	}
	return " They include calls of " + strings.Join(uris, ", ") + "."
}

// Gist returns the summary of a problem with its main cause. Unlike Text it stays the same while the problem lasts.
func (p *Problem) Gist() string {
	c := p.Calls
	switch {
	case p.Reason == RouterFull || p.Reason == CallsDenied:
		return p.Summary + " (" + p.Cause + ")"
	case p.Reason == CallsFail && c == nil:
		return "calls of " + p.URI + " fail with " + p.Cause
	case c == nil || p.Reason == CallsSlow:
		return p.Summary
	case p.Reason == CallsUnserved:
		return "calls" + ofURIs(c.Missing) + " find no callee"
	}
	return "calls" + ofURIs(c.Failing) + " " + c.MainFailure()
}

// MainFailure returns how most of the failed calls ended, as the predicate of a sentence about them.
func (c *CallCounts) MainFailure() string {
	raised := c.Errors - c.ApplicationErrors
	switch max(raised, c.Timeouts, c.Lost, c.Refused) {
	case raised:
		return "fail with wamp.error.runtime_error"
	case c.Timeouts:
		return "get no answer in time"
	case c.Lost:
		return "are lost with their callee"
	}
	return "are refused"
}

func ofURIs(uris []string) string {
	if len(uris) == 0 {
		return ""
	}
	return " of " + strings.Join(uris, ", ")
}

// causes lists how the calls failed.
func (c *CallCounts) causes() string {
	var causes []string
	add := func(n uint64, how string) {
		if n > 0 {
			causes = append(causes, fmt.Sprintf("%d %s", n, how))
		}
	}
	add(c.Timeouts-c.GivenUp, "timed out")
	add(c.GivenUp, "were given up by their callers")
	add(c.Errors-c.ApplicationErrors, "got an error from the callee"+c.errorURI())
	add(c.Refused, "were refused by a router")
	add(c.Lost, "ended with the callee or its router or a broken link")
	return strings.Join(causes, ", ")
}

// errorURI names the error of the failed calls. Routers before 0.6.0 count every error, and report no time.
func (c *CallCounts) errorURI() string {
	if c.LastFailed.IsZero() {
		return ""
	}
	return " (wamp.error.runtime_error)"
}

// JudgeHangingCalls returns the problem of the calls that are open at unreachable instances, unless a setting of the
// procedure ends them.
func JudgeHangingCalls(spec *v1alpha1.WampProcedureSpec, instances []string, open int) []Problem {
	if open == 0 || spec.Failover != nil || spec.Timeout != nil && spec.Timeout.Duration > 0 {
		return nil
	}
	return []Problem{{
		Reason: CallsHang, Subject: Subject{Realm: spec.Realm, URI: spec.URI, Match: spec.Match}, Summary: "calls hang at a lost callee",
		Text: fmt.Sprintf("The host of %s does not acknowledge TCP, and the callers of %s there wait until its connection times out. "+
			"Set failover: {} or timeout in the WampProcedure to end such calls sooner.", some(instances), count(uint64(open), "open call")),
	}}
}
