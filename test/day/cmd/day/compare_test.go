package main

import (
	"path/filepath"
	"slices"
	"testing"

	"github.com/wamp-operator/wamp-operator/test/day"
)

func TestComparisonOfSums(t *testing.T) {
	const unreached = -1
	for _, c := range []struct {
		name string
		// mixed and previous hold the number of failed calls in each successive run of the two compared versions.
		mixed, previous []int
		want            int
	}{
		{"a run without failures is not repeated", []int{0}, []int{0}, 0},
		{"failures in every run are a regression", []int{9, 9, 9, 9, 9}, []int{0, 0, 0, 0, 0}, 1},
		{"failures in every second run are a regression", []int{9, 0, 9, 0, 9}, []int{0, 0, 0, 0, 0}, 1},
		{"a failure in a single run is a regression", []int{1, 0, 0, 0, 0}, []int{0, 0, 0, 0, 0}, 1},
		{"an outage that both versions have in different runs is no regression", []int{40, 0, 0, 42, 0}, []int{0, 38, 0, 0, 41}, 0},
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
				t.Fatalf("the comparison has %d and %d runs, want %d of each", len(compared.mixed), len(compared.previous), len(c.mixed))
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

func TestOnlyRemainingSuspectsAreRepeatedAgain(t *testing.T) {
	rows := func(drain, rename int) []day.Row {
		return []day.Row{{Scenario: "drain", Failed: drain}, {Scenario: "rename", Failed: rename}}
	}
	compared := newComparison(&run{mixture: current, rows: rows(40, 40)}, &run{mixture: previousRelease, rows: rows(20, 20)})
	for i := 1; i <= repetitions; i++ {
		compared.mixed[i].rows = rows(20, 40)
		compared.previous[i].rows = rows(20, 20)
	}
	added := compared.repeatSuspects(3)
	if len(added) != 6 {
		t.Fatalf("%d runs were added, want three for each version", len(added))
	}
	for _, r := range added {
		if !slices.Equal(r.options.Scenarios, []string{"rename"}) {
			t.Errorf("a further run has the scenarios %q, want only rename", r.options.Scenarios)
		}
	}
}
