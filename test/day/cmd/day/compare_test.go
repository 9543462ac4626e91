package main

import (
	"path/filepath"
	"testing"

	"github.com/wamp-operator/wamp-operator/test/day"
)

func TestComparisonOfSums(t *testing.T) {
	const unreached = -1
	for _, c := range []struct {
		name string
		// The number of failed calls in each successive run of the mixed day and of the previous release's day.
		mixed, previous []int
		want            int
	}{
		{"a clean day is not repeated", []int{0}, []int{0}, 0},
		{"a fault in each day", []int{9, 9, 9, 9, 9}, []int{0, 0, 0, 0, 0}, 1},
		{"a fault in each second day", []int{9, 0, 9, 0, 9}, []int{0, 0, 0, 0, 0}, 1},
		{"a fault in one day", []int{1, 0, 0, 0, 0}, []int{0, 0, 0, 0, 0}, 1},
		{"an outage that both have, in other days", []int{40, 0, 0, 42, 0}, []int{0, 38, 0, 0, 41}, 0},
		{"an outage that has become frequent", []int{40, 40, 0, 40, 40}, []int{0, 40, 0, 0, 0}, 1},
		{"a step that is sometimes not reached", []int{unreached, 0, 0, 0, 0}, []int{0, 0, 0, 0, 0}, 1},
	} {
		t.Run(c.name, func(t *testing.T) {
			rows := func(failed int) []day.Row {
				if failed == unreached {
					return nil
				}
				return []day.Row{{Scenario: "drain", Step: "undrain", Failed: failed}}
			}
			mixed := &run{mixture: current, rows: rows(c.mixed[0]), options: day.Options{Dir: filepath.Join(t.TempDir(), "day")}}
			compared := newComparison(mixed, &run{mixture: previousRelease, rows: rows(c.previous[0])})
			if len(compared.mixed) != len(c.mixed) || len(compared.previous) != len(c.previous) {
				t.Fatalf("%d and %d days, want %d of each", len(compared.mixed), len(compared.previous), len(c.mixed))
			}
			for i := range c.mixed {
				compared.mixed[i].rows = rows(c.mixed[i])
				compared.previous[i].rows = rows(c.previous[i])
			}
			compared.conclude()
			if len(mixed.regressions) != c.want {
				t.Errorf("regressions: %q, want %d", mixed.regressions, c.want)
			}
		})
	}
}
