package view

import (
	"maps"
	"math"
	"slices"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
)

// This file adds and subtracts the histograms of call durations that routers report, and computes their quantiles.

// TimesSince returns the difference of two histograms, now minus before. If the counters were reset in between, it returns the
// newer histogram unchanged.
func TimesSince(now, before v1alpha1.RouterTimes) v1alpha1.RouterTimes {
	if wasReset(now, before) {
		return now
	}
	out := v1alpha1.RouterTimes{Count: now.Count - before.Count, Short: now.Short - before.Short, Seconds: now.Seconds - before.Seconds}
	out.Buckets = map[int]int64{}
	for index, n := range now.Buckets {
		if n -= before.Buckets[index]; n > 0 {
			out.Buckets[index] = n
		}
	}
	return out
}

func wasReset(now, before v1alpha1.RouterTimes) bool {
	return before.Count > now.Count || before.Short > now.Short
}

// CalleeTimesSince returns a callee's call durations and its number of failed calls between two reports. It allows for a reset of
// the counters, which happens when the callee's session registers the procedure again.
func CalleeTimesSince(now, before v1alpha1.RouterCalleeFigures) (recent v1alpha1.RouterTimes, failed uint64) {
	if wasReset(now.Times, before.Times) || before.Errors > now.Errors || before.Timeouts > now.Timeouts {
		before = v1alpha1.RouterCalleeFigures{}
	}
	return TimesSince(now.Times, before.Times), now.Errors - before.Errors + now.Timeouts - before.Timeouts
}

// SumTimes adds two histograms of durations.
func SumTimes(a, b v1alpha1.RouterTimes) v1alpha1.RouterTimes {
	out := v1alpha1.RouterTimes{Count: a.Count + b.Count, Short: a.Short + b.Short, Seconds: a.Seconds + b.Seconds, Buckets: maps.Clone(a.Buckets)}
	if out.Buckets == nil {
		out.Buckets = map[int]int64{}
	}
	for index, n := range b.Buckets {
		out.Buckets[index] += n
	}
	return out
}

// TimeQuantile returns a quantile of the histogram t in milliseconds; for example, a share of 0.99 selects the 99th percentile.
// Within a bucket it interpolates as Prometheus does for native histograms.
func TimeQuantile(t v1alpha1.RouterTimes, share float64) float64 {
	rank := share * float64(t.Count)
	below := float64(t.Short)
	if rank <= below {
		return 0
	}
	indexes := slices.Sorted(maps.Keys(t.Buckets))
	for i, index := range indexes {
		n := float64(t.Buckets[index])
		if rank <= below+n || i == len(indexes)-1 {
			return 1000 * math.Exp2((float64(index-1)+min(1, (rank-below)/n))/4)
		}
		below += n
	}
	return 0
}
