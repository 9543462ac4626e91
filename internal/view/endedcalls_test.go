package view

import (
	"fmt"
	"slices"
	"testing"
	"time"
)

func TestFloodPushesNoOtherGroupDown(t *testing.T) {
	start := time.Date(2026, 3, 1, 12, 0, 0, 0, time.UTC)
	group := func(cause Cause, uri string, count uint64, second int) CallGroup {
		return CallGroup{Cause: cause, Realm: "shop", URI: uri, Count: count, Last: start.Add(time.Duration(second) * time.Second)}
	}
	answers := map[string]*EndedCalls{"r0": {Groups: []CallGroup{
		group(CauseRuntimeError, "orders.get", 1, 0), group(CauseUnknownURI, "orders.gte", 2, 1), group(CauseDenied, "orders.purge", 1, 2),
	}}}
	for i := range 200 {
		answers[fmt.Sprint("flooded", i)] = &EndedCalls{Groups: []CallGroup{group(CauseUnknownURI, fmt.Sprint("x", i), 1, 10+i)}}
	}
	var got []string
	for _, g := range MergeEndedCalls(answers).Groups[:9] {
		got = append(got, g.URI)
	}
	if want := []string{"x199", "x198", "x197", "x196", "orders.purge", "orders.gte", "orders.get", "x195", "x194"}; !slices.Equal(got, want) {
		t.Errorf("listed procedures = %q, want %q", got, want)
	}
}
