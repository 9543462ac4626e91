package view

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/phrase"
)

const (
	// RetainedLossShownFor is how long routers report a loss of retained events.
	RetainedLossShownFor = time.Hour
	// maxRetainedLosses is the maximum number of entries that MergeRetainedLosses returns.
	maxRetainedLosses = 10
)

// The reasons of notices about retained events.
const (
	RetainedEventsDropped     Reason = "RetainedEventsDropped"
	RetainedTestamentsDropped Reason = "RetainedTestamentsDropped"
)

// RetainedLoss counts the retained events of a realm that a router has dropped for lack of room since its start.
type RetainedLoss struct {
	Realm string `json:"realm"`
	// Testaments is true if the dropped events were testaments.
	Testaments bool   `json:"testaments,omitempty"`
	Events     uint64 `json:"events"`
	// Last, Topic and Cause say when the latest retained event was dropped, on which topic, and why.
	Last  time.Time `json:"last"`
	Topic string    `json:"topic"`
	Cause string    `json:"cause"`
}

func (l *RetainedLoss) reason() Reason {
	if l.Testaments {
		return RetainedTestamentsDropped
	}
	return RetainedEventsDropped
}

// MergeRetainedLosses combines the routers' counts of dropped retained events. It returns one entry for each realm's events,
// followed by one for each realm's testaments. All routers store the same events, so it uses the largest count instead of
// the sum.
func MergeRetainedLosses(all []RetainedLoss) []RetainedLoss {
	sorted := slices.SortedFunc(slices.Values(all), func(a, b RetainedLoss) int {
		return cmp.Or(cmp.Compare(a.reason(), b.reason()), cmp.Compare(a.Realm, b.Realm), cmp.Compare(b.Events, a.Events), b.Last.Compare(a.Last))
	})
	merged := slices.CompactFunc(sorted, func(a, b RetainedLoss) bool { return a.Realm == b.Realm && a.Testaments == b.Testaments })
	return merged[:min(len(merged), maxRetainedLosses)]
}

// RetainedNotices returns a notice about dropped retained events for each entry of losses, which must come from
// MergeRetainedLosses.
func RetainedNotices(losses []RetainedLoss) []Problem {
	var found []Problem
	for _, l := range losses {
		what := "retained event"
		if l.Testaments {
			what = "retained testament"
		}
		found = append(found, Problem{
			Reason: l.reason(), Realm: l.Realm, Summary: what + "s are dropped", Last: l.Last,
			Text: fmt.Sprintf("Routers have dropped %s, the last one on %q because %s.", phrase.Count(l.Events, what), l.Topic, l.Cause),
		})
	}
	return found
}
