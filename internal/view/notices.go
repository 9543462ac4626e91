package view

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/phrase"
)

const (
	// noticeDuration is how long the status keeps showing a notice about a group of failed calls after the last of them.
	noticeDuration = 5 * time.Minute
	// noticesPerCause is the maximum number of notices with the same Cause.
	noticesPerCause = 3
)

// Notices returns the recent errors that are shown for information only: errors that any client can cause, application
// errors, failures of undeclared procedures, and calls that delayed a handover. A notice's Reason is the Cause of its calls.
// Notices raise no alert, and do not fail `status --check`.
func Notices(ended *EndedCalls, now time.Time) []Problem {
	byCause := map[Cause][]*CallGroup{}
	for i := range ended.Groups {
		group := &ended.Groups[i]
		if now.Sub(group.Last) <= noticeDuration && group.isNotice() && !group.Resolved {
			byCause[group.Cause] = append(byCause[group.Cause], group)
		}
	}
	var found []Problem
	for _, groups := range byCause {
		slices.SortStableFunc(groups, func(a, b *CallGroup) int { return cmp.Compare(b.Count, a.Count) })
		for _, group := range groups[:min(len(groups), noticesPerCause)] {
			found = append(found, group.notice())
		}
		if more := len(groups) - noticesPerCause; more > 0 {
			found[len(found)-1].Text += " Not shown: " + phrase.Count(more, "similar notice") + "."
		}
	}
	slices.SortStableFunc(found, func(a, b Problem) int { return cmp.Compare(b.Reason, a.Reason) })
	return found
}

func (g *CallGroup) isNotice() bool {
	switch g.Cause {
	case CauseUnknownURI, CauseDenied, CauseLoginFailed, CauseApplicationError, CauseHandoverDelayed:
		return true
	case CauseSlow, CausePermissionRemoved:
		return false
	}
	return g.Declaration == nil
}

func (g *CallGroup) notice() Problem {
	p := Problem{Reason: Reason(g.Cause), Realm: g.Realm, Since: g.First, Last: g.Last}
	caller := ""
	if len(g.Latest) > 0 {
		caller = g.Latest[0].Caller
	}
	if g.Cause == CauseLoginFailed {
		p.Summary = "log-ins fail"
		p.Text = fmt.Sprintf("%s with the method %s ended with %s, the last one as %s.", phrase.Count(g.Count, "log-in"), g.Role, g.Error, strconv.Quote(caller))
		if hint := g.Hint(); hint != "" {
			p.Text += " " + hint
		}
		return p
	}
	if g.Cause == CauseHandoverDelayed {
		p.Summary = g.URI + " delayed a handover"
		p.Text = fmt.Sprintf("Its calls at %s kept a handover waiting, or were ended by it: %s.", caller, g.Detail)
		return p
	}
	p.Summary = g.URI + " " + g.Cause.phrase()
	p.Text = phrase.Count(g.Count, CallNoun(g.Retried))
	if g.Error != "" {
		p.Text += " got " + g.Error
	}
	p.Text += ", the last one from " + caller + "."
	if hint := g.Hint(); hint != "" {
		p.Text += " " + hint
	}
	return p
}

// phrase returns the phrase that follows the called URI in a notice, such as "is not registered".
func (c Cause) phrase() string {
	switch c {
	case CauseUnknownURI:
		return "is not registered"
	case CauseDenied:
		return "is denied"
	case CauseApplicationError:
		return "answers with an error"
	case CauseTimedOut, CauseGivenUp:
		return "does not answer"
	case CauseRefused, CauseNoCallee, CauseNoMajority:
		return "is refused"
	}
	return "fails"
}

// Hint returns advice on why the group's calls failed, such as a similar registered URI or the missing permission, or "".
func (g *CallGroup) Hint() string {
	if g.Retried {
		return strings.TrimSpace(g.advice() + " Callers retry, so the count is of attempts.")
	}
	return g.advice()
}

func (g *CallGroup) advice() string {
	switch {
	case g.Cause == CauseNoMajority:
		return "The caller's router reached no majority of the routers."
	case g.SilentInstance != "":
		return wentSilent(g.SilentInstance)
	case g.SimilarURI != "":
		return "The nearest registered URI is " + g.SimilarURI + "."
	case g.Permission != "":
		return fmt.Sprintf("The role %s lacks the permission %s.", g.Role, g.Permission)
	case g.AuthenticatorTimedOut:
		return "The router said: " + g.Detail + ". " + concurrencyAdvice
	case g.Detail != "":
		return "The router said: " + g.Detail + "."
	case len(g.Latest) > 0 && g.Latest[0].TookSeconds > 0:
		took := time.Duration(g.Latest[0].TookSeconds * float64(time.Second)).Round(time.Millisecond)
		return fmt.Sprintf("The latest call took %v, and no router knows whether it reached a callee.", took)
	}
	return ""
}
