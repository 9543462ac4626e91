package view

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/phrase"
)

const (
	// FrozenAfter is how long a callee with unanswered calls must have left a ping unanswered before it is reported.
	FrozenAfter = 8 * time.Second
	// maxCalleeNotices is the maximum number of notices about refused callees. More would crowd the other notices out of
	// the status.
	maxCalleeNotices = 5
)

// FrozenCallee is a callee that has unanswered calls, and has sent nothing since it was pinged.
type FrozenCallee struct {
	// Name is the callee's instance name, or else its authid.
	Name     string
	Calls    int
	PingedAt time.Time
}

// FrozenCalleesProblem returns the problem that callees of subject at one router are frozen. callees must not be empty.
func FrozenCalleesProblem(subject Subject, router string, callees []FrozenCallee) Problem {
	p := Problem{Reason: CalleeFrozen, Subject: subject, Router: router, Summary: "a callee is frozen", Since: callees[0].PingedAt}
	var names []string
	var calls uint64
	for _, callee := range callees {
		names = append(names, strconv.Quote(callee.Name))
		calls += uint64(callee.Calls)
		if callee.PingedAt.Before(p.Since) {
			p.Since = callee.PingedAt
		}
	}
	slices.Sort(names)
	p.Cause = abbreviateList(names)
	p.Text = fmt.Sprintf("%s at %s left %s and a ping unanswered: the process is stopped or cut off, or a handler blocks its event loop. "+
		"Restart it. Routers disconnect such a callee early only if a WampProcedure or WampService has failover.unresponsiveAfter.",
		p.Cause, router, phrase.Count(calls, "call"))
	return p
}

// WithSilentInstance returns the problem NoCallee for a procedure or service whose last instance went silent.
func (p Problem) WithSilentInstance(instance string) Problem {
	p.Cause = instance
	p.Text = wentSilent(instance) + " Its process is stopped or cut off, or a handler blocks its event loop. Restart it."
	return p
}

func wentSilent(instance string) string {
	return "The last instance, " + strconv.Quote(instance) + ", went silent, and its router disconnected it."
}

// RefusedCallee is a callee whose REGISTER a router has refused.
type RefusedCallee struct {
	// Name is the callee's instance name, or else its authid.
	Name string
	URI  string
	// Reason is the text of the error that the callee got.
	Reason string
	At     time.Time
}

// RefusedCalleesProblem returns the problem that one router has refused callees of subject. It gives the reason for the
// last of callees, which must not be empty.
func RefusedCalleesProblem(subject Subject, router string, callees []RefusedCallee) Problem {
	last := callees[len(callees)-1]
	var others []string
	for _, callee := range callees {
		if callee.Name != last.Name {
			others = append(others, strconv.Quote(callee.Name))
		}
	}
	text := fmt.Sprintf("%s refused to register %s for %q: %s.", router, last.URI, last.Name, strings.TrimRight(last.Reason, "."))
	if len(others) > 0 {
		slices.Sort(others)
		text += " It also refused " + abbreviateList(slices.Compact(others)) + "."
	}
	return Problem{
		Reason: CalleeRefused, Subject: subject, Router: router, Summary: "a callee is refused", Last: last.At,
		Text: text + " Correct the callee or the manifests, and restart the callee unless it retries by itself.",
	}
}

// MeansTooFewCallees reports whether a problem with this reason could be solved by a further registration.
func (r Reason) MeansTooFewCallees() bool {
	return slices.Contains([]Reason{NoCallee, NoUsableCallee, ProceduresMissing, CallsUnserved, CalleesFailing, StandbyMissing}, r)
}

// firstNotices returns at most maxCalleeNotices of all. The last one says how many are left out.
func firstNotices(all []Problem) []Problem {
	found := all[:min(len(all), maxCalleeNotices)]
	if more := len(all) - len(found); more > 0 {
		found[len(found)-1].Text += " Not shown: " + phrase.Count(more, "similar notice") + "."
	}
	return found
}
