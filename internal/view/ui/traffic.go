package ui

import (
	"slices"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/internal/view"
)

// trafficEntryStats are the call statistics of the callees that match one entry of spec.traffic.
type trafficEntryStats struct {
	// Instances is the instance pattern of the spec.traffic entry. It is empty for the callees that match no entry.
	Instances string `json:"instances"`
	callStats
}

// addTrafficEntryStats adds one router's call statistics for each spec.traffic entry to sums. The statistics cover the time
// from the first sample in r that contains the entry to the last sample.
func addTrafficEntryStats(sums []trafficEntryStats, r sampleWindow) []trafficEntryStats {
	for _, now := range r.Last().trafficEntries {
		same := func(e v1alpha1.RouterTrafficFigures) bool { return e.Instances == now.Instances }
		since := r.From(func(one *sample) bool { return slices.ContainsFunc(one.trafficEntries, same) })
		seconds := since.Seconds(minRateSpan)
		if seconds == 0 {
			continue
		}
		before := since.First().trafficEntries[slices.IndexFunc(since.First().trafficEntries, same)]
		recent, failed := view.CalleeTimesSince(
			v1alpha1.RouterCalleeFigures{Errors: now.Errors, Timeouts: now.Timeouts, Times: now.Times},
			v1alpha1.RouterCalleeFigures{Errors: before.Errors, Timeouts: before.Timeouts, Times: before.Times},
		)
		at := slices.IndexFunc(sums, func(e trafficEntryStats) bool { return e.Instances == now.Instances })
		if at < 0 {
			at = len(sums)
			sums = append(sums, trafficEntryStats{Instances: now.Instances})
		}
		sums[at].add(view.Tally{Calls: recent.Count, Errors: failed}, recent, seconds)
		sums[at].finish()
	}
	return sums
}
