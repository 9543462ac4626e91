package view

import (
	"maps"
	"slices"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/phrase"
	"github.com/wamp-operator/wamp-operator/internal/view/linkhealth"
)

// RouterRestarts is the reason of the notice about a router that keeps crashing. Between two crashes it looks healthy.
const RouterRestarts Reason = "RouterRestarts"

// RestartsRepeatedly reports whether a router has recently been lost more than once. A single loss gets no notice, and
// appears only in the list of incidents.
func RestartsRepeatedly(losses linkhealth.FailureSeries, now time.Time) bool {
	return losses.Count > 1 && now.Sub(losses.Last) <= linkhealth.MaxFailureGap
}

// restartNotices returns one notice for each router that restarts repeatedly, sorted by name.
func restartNotices(links []UnhealthyLink, now time.Time) []Problem {
	byRouter := map[string]linkhealth.FailureSeries{}
	for _, l := range links {
		for end, router := range l.Routers {
			if RestartsRepeatedly(l.Losses[end], now) {
				byRouter[router] = mergeBreaks(byRouter[router], l.Losses[end])
			}
		}
	}
	var notices []Problem
	for _, router := range slices.Sorted(maps.Keys(byRouter)) {
		losses := byRouter[router]
		notices = append(notices, Problem{
			Reason:  RouterRestarts,
			Summary: router + " was lost and restarted " + phrase.Count(losses.Count, "time"),
			Text: "Each loss disconnects its clients and cancels their open calls. " +
				"Check the log of its previous run, its memory limit and its node.",
			Since: losses.First,
			Last:  losses.Last,
		})
	}
	return notices
}
