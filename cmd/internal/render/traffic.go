package render

import (
	"cmp"
	"fmt"
	"io"
	"slices"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/cmd/internal/routers"
	"github.com/wamp-operator/wamp-operator/internal/rules/succession"
	"github.com/wamp-operator/wamp-operator/internal/view"
)

// TrafficEntry is an entry of spec.traffic, with statistics of the calls to its callees since the entry was declared.
type TrafficEntry struct {
	// Instances is the entry's pattern of instance names. It is empty in the row for the callees that match no entry, which
	// get the remaining percentage.
	Instances string `json:"instances"`
	Percent   int32  `json:"percent"`
	Calls     uint64 `json:"calls"`
	// Errors includes timeouts and lost calls.
	Errors uint64   `json:"errors"`
	P50    *float64 `json:"p50ms,omitempty"`
	P99    *float64 `json:"p99ms,omitempty"`
}

// TrafficOf returns spec.traffic of a declared procedure.
func TrafficOf(c *routers.Cluster, key view.ProcedureKey) []v1alpha1.TrafficShare {
	if declared := declarations(c)[key]; declared != nil {
		return declared.Spec.Traffic.Shares()
	}
	return nil
}

// unusedTraffic returns a warning for each entry of spec.traffic that applies to no callee, which reveals a mistyped
// instance name. It returns nil if there are no callees.
func unusedTraffic(shares []v1alpha1.TrafficShare, callees []v1alpha1.RouterCalleeState) []string {
	if len(callees) == 0 {
		return nil
	}
	used := make([]bool, len(shares))
	for _, callee := range callees {
		first := slices.IndexFunc(shares, func(share v1alpha1.TrafficShare) bool {
			return succession.MatchInstance(share.Instances, callee.Instance, callee.AuthID)
		})
		if first >= 0 {
			used[first] = true
		}
	}
	var notes []string
	for i, share := range shares {
		if !used[i] {
			notes = append(notes, fmt.Sprintf("Warning: the entry %q of spec.traffic applies to no callee. "+
				"Check the instance name, and that no earlier entry matches the same instances.", share.Instances))
		}
	}
	return notes
}

// NewTraffic sums the routers' call statistics of one procedure for each entry of spec.traffic. A final row covers the
// callees that match no entry.
func NewTraffic(shares []v1alpha1.TrafficShare, figures map[string]*v1alpha1.RouterFigures) []TrafficEntry {
	sums := map[string]v1alpha1.RouterTrafficFigures{}
	for _, answer := range figures {
		for _, procedure := range answer.Procedures {
			for _, entry := range procedure.Traffic {
				sum := sums[entry.Instances]
				sum.Errors += entry.Errors + entry.Timeouts
				sum.Times = view.SumTimes(sum.Times, entry.Times)
				sums[entry.Instances] = sum
			}
		}
	}
	var entries []TrafficEntry
	add := func(instances string, percent int32) {
		sum := sums[instances]
		calls := TopCalls{times: sum.Times}
		calls.computePercentiles()
		entries = append(entries, TrafficEntry{Instances: instances, Percent: percent, Calls: sum.Times.Count, Errors: sum.Errors, P50: calls.P50, P99: calls.P99})
	}
	rest := int32(100)
	for _, share := range shares {
		add(share.Instances, share.Percent)
		rest -= share.Percent
	}
	add("", rest)
	return entries
}

func writeTraffic(w io.Writer, entries []TrafficEntry) error {
	if len(entries) == 0 {
		return nil
	}
	var rows [][]string
	for _, e := range entries {
		errors := ""
		if e.Calls > 0 {
			errors = fmt.Sprintf("%.1f%%", 100*float64(e.Errors)/float64(e.Calls))
		}
		rows = append(rows, []string{cmp.Or(e.Instances, "(others)"), fmt.Sprint(e.Percent), fmt.Sprint(e.Calls), errors, millis(e.P50), millis(e.P99)})
	}
	fmt.Fprintln(w)
	return table(w, []string{"TRAFFIC", "PERCENT", "CALLS", "ERRORS", "P50", "P99"}, rows)
}
