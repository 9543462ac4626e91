package ui

import (
	"slices"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/router/admin/times"
)

// entryFigures are the calls at the callees of one entry of spec.traffic.
type entryFigures struct {
	// Instances is empty for the callees that match no entry.
	Instances string `json:"instances"`
	callFigures
}

// addEntries adds the calls of each entry since the first reading that has it.
func (r readings) addEntries(sums []entryFigures) []entryFigures {
	last := &r[len(r)-1]
	for _, now := range last.entries {
		same := func(e v1alpha1.RouterTrafficFigures) bool { return e.Instances == now.Instances }
		since := r[slices.IndexFunc(r, func(one reading) bool { return slices.ContainsFunc(one.entries, same) }):]
		seconds := since.seconds()
		if seconds == 0 {
			continue
		}
		before := since[0].entries[slices.IndexFunc(since[0].entries, same)]
		recent, failed := times.CalleeSince(
			v1alpha1.RouterCalleeFigures{Errors: now.Errors, Timeouts: now.Timeouts, Times: now.Times},
			v1alpha1.RouterCalleeFigures{Errors: before.Errors, Timeouts: before.Timeouts, Times: before.Times},
		)
		at := slices.IndexFunc(sums, func(e entryFigures) bool { return e.Instances == now.Instances })
		if at < 0 {
			at = len(sums)
			sums = append(sums, entryFigures{Instances: now.Instances})
		}
		sums[at].add(recent.Count, failed, recent, seconds)
		sums[at].finish()
	}
	return sums
}
