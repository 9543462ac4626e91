package view

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/phrase"
)

// Overloaded is the reason for callees that are at their concurrency limit. It is only a notice, because a batch job may
// cause it on purpose.
const Overloaded Reason = "Overloaded"

// Short waits are normal. So a backlog is reported only if a call has waited for longWait, or if at least minAffectedCalls
// calls are queued and one has waited for shortWait.
const (
	shortWait = 100 * time.Millisecond
	longWait  = time.Second
)

// Overload describes the calls of a declared procedure that have found its callees at their concurrency limit.
type Overload struct {
	Subject
	// Backlog is the number of calls that wait, and BacklogMillis is how long the oldest one has waited.
	Backlog       int   `json:"backlog,omitempty"`
	BacklogMillis int64 `json:"backlogMillis,omitempty"`
	// RecentRefusals is the number of calls that the queue has refused in the last minute.
	RecentRefusals uint64 `json:"recentRefusals,omitempty"`
	// RecentlyGivenUp is the number of calls that their callers have canceled or left in the last minute, before any result.
	RecentlyGivenUp uint64 `json:"recentlyGivenUp,omitempty"`
	// Remedy names the settings that the user can change to relieve the overload.
	Remedy string `json:"remedy"`
}

// CapacitySettings records which of the settings that affect overload a procedure uses.
type CapacitySettings struct {
	// Pool is true if the callees share the calls, instead of one being active.
	Pool                                    bool
	Concurrency, InstanceConcurrency, Queue bool
}

// Remedy returns advice on which settings to change to relieve an overload.
func (c CapacitySettings) Remedy() string {
	limit := "the callees' option concurrency"
	switch {
	case c.Concurrency && c.InstanceConcurrency:
		limit = "concurrency and instanceConcurrency"
	case c.Concurrency:
		limit = "concurrency"
	case c.InstanceConcurrency:
		limit = "instanceConcurrency"
	}
	text := "Raise " + limit + " if the active callee can do more at once."
	if c.Pool {
		text = "Add callees, or raise " + limit + " if each can do more at once."
	}
	if !c.Queue {
		text += " Set queue.timeout to refuse the calls that would wait too long."
	}
	return text
}

// MergeOverloads sums up the routers' reports into one entry for each overloaded procedure. It returns at most MaxProblems
// entries, those with the most calls first.
func MergeOverloads(parts []Overload) []Overload {
	var all []Overload
	position := map[Subject]int{}
	for _, part := range parts {
		at, seen := position[part.Subject]
		if !seen {
			position[part.Subject] = len(all)
			all = append(all, part)
			continue
		}
		all[at].Backlog += part.Backlog
		all[at].BacklogMillis = max(all[at].BacklogMillis, part.BacklogMillis)
		all[at].RecentRefusals += part.RecentRefusals
		all[at].RecentlyGivenUp += part.RecentlyGivenUp
	}
	slices.SortFunc(all, func(a, b Overload) int {
		return cmp.Or(
			cmp.Compare(b.RecentRefusals+uint64(b.Backlog), a.RecentRefusals+uint64(a.Backlog)),
			cmp.Compare(a.Realm, b.Realm), cmp.Compare(a.URI, b.URI), cmp.Compare(a.Match, b.Match),
		)
	})
	return all[:min(len(all), MaxProblems)]
}

// OverloadNotices returns a notice for each overload with refused calls or a significant wait. all must come from
// MergeOverloads.
func OverloadNotices(all []Overload) []Problem {
	var found []Problem
	for _, o := range all {
		waited := time.Duration(o.BacklogMillis) * time.Millisecond
		lasts := waited >= longWait || waited >= shortWait && o.Backlog >= minAffectedCalls
		if !lasts && o.RecentRefusals == 0 {
			continue
		}
		var facts []string
		if o.Backlog > 0 {
			facts = append(facts, fmt.Sprintf("The backlog has %s, and the oldest has waited for %v.", phrase.Count(o.Backlog, "call"), waited))
		}
		if o.RecentRefusals > 0 {
			facts = append(facts, fmt.Sprintf("The queue has refused %s in the last minute.", phrase.Count(o.RecentRefusals, "call")))
		}
		if o.RecentlyGivenUp >= minAffectedCalls {
			facts = append(facts, fmt.Sprintf("Callers have given up %s in the last minute, so callees may work in vain: "+
				"keep queue.timeout well below the time after which they give up, or let them send the option timeout.", phrase.Count(o.RecentlyGivenUp, "call")))
		}
		found = append(found, Problem{
			Reason: Overloaded, Subject: o.Subject, Summary: "callees are at their concurrency limit",
			Text: strings.Join(append(facts, o.Remedy), " "),
		})
	}
	return found
}
