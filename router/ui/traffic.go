package ui

import (
	"slices"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/internal/view"
	"github.com/wamp-operator/wamp-operator/router/admin/times"
)

// entryFigures are the call statistics of the callees that match one entry of spec.traffic.
type entryFigures struct {
	// Instances is the instance pattern of the spec.traffic entry. It is empty for the callees that match no entry.
	Instances string `json:"instances"`
	callFigures
}

// addEntries adds one router's call statistics for each spec.traffic entry to sums. They are computed from the first sample
// in r that contains the entry.
func addEntries(sums []entryFigures, r sampleWindow) []entryFigures {
	for _, now := range r.Last().entries {
		same := func(e v1alpha1.RouterTrafficFigures) bool { return e.Instances == now.Instances }
		since := r.From(func(one *sample) bool { return slices.ContainsFunc(one.entries, same) })
		seconds := since.Seconds(minRateSpan)
		if seconds == 0 {
			continue
		}
		before := since.First().entries[slices.IndexFunc(since.First().entries, same)]
		recent, failed := times.CalleeSince(
			v1alpha1.RouterCalleeFigures{Errors: now.Errors, Timeouts: now.Timeouts, Times: now.Times},
			v1alpha1.RouterCalleeFigures{Errors: before.Errors, Timeouts: before.Timeouts, Times: before.Times},
		)
		at := slices.IndexFunc(sums, func(e entryFigures) bool { return e.Instances == now.Instances })
		if at < 0 {
			at = len(sums)
			sums = append(sums, entryFigures{Instances: now.Instances})
		}
		sums[at].add(view.Tally{Calls: recent.Count, Errors: failed}, recent, seconds)
		sums[at].finish()
	}
	return sums
}
